package site

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
)

func TestABoxIsReplacedWithBothWaits(t *testing.T) {
	t.Parallel()
	office, till := clitest.NewShell(t), clitest.NewShell(t)
	seed := clitest.FreeAddr(t)
	old := office.StartPeer("office", "--listen", seed, "--data", t.TempDir())
	office.Send("--topic", "orders", "first")
	office.Send("--topic", "price", "--keep", "1.09")

	handover := office.Start("wait", "handed-over").WaitFor("waiting: the peer has no neighbor")
	catchUp := till.Start("wait", "caught-up").WaitFor("waiting: no running peer")
	till.StartPeer("till", "--join", seed, "--data", t.TempDir())
	catchUp.WantOutput("caught up with office\n")
	handover.WantOutput("handed over to till\n")
	if table := till.Want("", "members"); !regexp.MustCompile(`BEHIND +STATE\n(.* 0 +complete\n)+$`).MatchString(table) {
		t.Errorf("members prints:\n%s", table)
	}

	old.End(os.Kill)
	till.Want("1.09", "get", "price")
	till.Want("first", "listen", "--history", "--until", "now", "--allow-incomplete") // The office is missing.
}

func TestAWaitOutlastsARestartOfItsPeer(t *testing.T) {
	t.Parallel()
	office, till := clitest.NewShell(t), clitest.NewShell(t)
	seed, socket := clitest.FreeAddr(t), filepath.Join(till.Tmp, "s")
	wait := till.Start("wait", "caught-up", "--socket", socket).WaitFor("no peer answers")
	first := till.StartPeer("till", "--socket", socket)
	wait.WaitFor("--allow-alone")
	first.End(os.Kill)
	office.StartPeer("office", "--listen", seed)
	till.StartPeer("till", "--socket", socket, "--join", seed)
	wait.WantOutput("caught up with office\n")
}

func TestAWaitSaysWhyItHasFailed(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.Refuses(exit.Failed, "not caught up within --timeout 50ms: no running peer", "wait", "caught-up", "--timeout", "50ms")
	sh.Refuses(exit.BadUsage, "above 0", "wait", "caught-up", "--timeout", "0s")
	sh.Refuses(exit.BadUsage, "handed-over", "wait")

	older := httptest.NewServer(http.NotFoundHandler())
	defer older.Close()
	sh.Refuses(exit.Failed, "upgrade it", "wait", "handed-over", "--via", older.Listener.Addr().String())

	sh.StartPeer("ann")
	sh.Want("no neighbor to catch up with", "wait", "caught-up", "--allow-alone")
	sh.ComesToSay(t, exit.Failed, "if it is the only peer, add --allow-alone", "wait", "caught-up", "--timeout", "300ms")
	sh.ComesToSay(t, exit.Failed, "not handed over within --timeout 300ms: the peer has no neighbor", "wait", "handed-over", "--timeout", "300ms")
}
