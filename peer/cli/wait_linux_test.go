package cli

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"hearsay/peer/cli/internal/exit"
)

func TestABoxIsReplacedWithBothWaits(t *testing.T) {
	t.Parallel()
	office, till := newShell(t), newShell(t)
	seed := freeAddr(t)
	old := office.startPeer("office", "--listen", seed, "--data", t.TempDir())
	office.send("--topic", "orders", "first")
	office.send("--topic", "price", "--keep", "1.09")

	handover := office.start("wait", "handed-over").waitFor("waiting: the peer has no neighbor")
	catchUp := till.start("wait", "caught-up").waitFor("waiting: no running peer")
	till.startPeer("till", "--join", seed, "--data", t.TempDir())
	catchUp.wantOutput("caught up with office\n")
	handover.wantOutput("handed over to till\n")
	if table := till.want("", "members"); !regexp.MustCompile(`BEHIND +STATE\n(.* 0 +complete\n)+$`).MatchString(table) {
		t.Errorf("members prints:\n%s", table)
	}

	old.end(os.Kill)
	till.want("1.09", "get", "price")
	till.want("first", "listen", "--history", "--until", "now")
}

func TestAWaitOutlastsARestartOfItsPeer(t *testing.T) {
	t.Parallel()
	office, till := newShell(t), newShell(t)
	seed, socket := freeAddr(t), filepath.Join(till.tmp, "s")
	wait := till.start("wait", "caught-up", "--socket", socket).waitFor("no peer answers")
	first := till.startPeer("till", "--socket", socket)
	wait.waitFor("--allow-alone")
	first.end(os.Kill)
	office.startPeer("office", "--listen", seed)
	till.startPeer("till", "--socket", socket, "--join", seed)
	wait.wantOutput("caught up with office\n")
}

func TestAWaitSaysWhyItHasFailed(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.refuses(exit.Failed, "not caught up within --timeout 50ms: no running peer", "wait", "caught-up", "--timeout", "50ms")
	sh.refuses(exit.BadUsage, "above 0", "wait", "caught-up", "--timeout", "0s")
	sh.refuses(exit.BadUsage, "handed-over", "wait")

	older := httptest.NewServer(http.NotFoundHandler())
	defer older.Close()
	sh.refuses(exit.Failed, "before 0.6.0", "wait", "handed-over", "--via", older.Listener.Addr().String())

	sh.startPeer("ann")
	sh.want("no neighbor to catch up with", "wait", "caught-up", "--allow-alone")
	sh.comesToSay(t, exit.Failed, "if it is the only peer, add --allow-alone", "wait", "caught-up", "--timeout", "300ms")
	sh.comesToSay(t, exit.Failed, "not handed over within --timeout 300ms: the peer has no neighbor", "wait", "handed-over", "--timeout", "300ms")
}
