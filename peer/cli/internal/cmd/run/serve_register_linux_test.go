package run

import (
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"hearsay/internal/testkit"
	"hearsay/peer/api"
	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/internal/sys/socket"
	"hearsay/peer/node"
)

func TestCommandsFindAPeerAgainAfterItsRuntimeFolderIsRemoved(t *testing.T) {
	defer func(usual time.Duration) { registerEvery = usual }(registerEvery)
	registerEvery = 5 * time.Millisecond
	// The runtime folder is behind a link, so that the test can replace it in one step.
	session := filepath.Join(t.TempDir(), "session")
	replaceFolder := func(with string) {
		clitest.Must(t, os.Symlink(with, session+".new"))
		clitest.Must(t, os.Rename(session+".new", session))
	}
	replaceFolder(t.TempDir())
	t.Setenv("XDG_RUNTIME_DIR", session)
	t.Setenv("TMPDIR", t.TempDir())

	n, err := node.Start(node.Config{Name: "ann", Listen: "127.0.0.1:0", NoMulticast: true})
	clitest.Must(t, err)
	defer func() { clitest.Must(t, n.Close()) }()
	var c Cmd
	unix, err := c.openSocket(true)
	clitest.Must(t, err)
	stop := c.serveAPI(n, nil, unix, http.NotFoundHandler(), slog.New(slog.DiscardHandler))
	defer func() {
		stop()
		if left, _ := filepath.Glob(filepath.Join(session, "hearsay", "*")); len(left) > 0 {
			t.Errorf("left behind: %v", left)
		}
	}()
	answers := func() bool {
		found, err := api.FindLocal("")
		if err == nil {
			found, err = api.Identify(found.Socket)
		}
		return err == nil && found.Name == "ann"
	}

	replaceFolder(t.TempDir())
	testkit.Eventually(t, clitest.Patience, "the peer answers after a cleaner", answers)
	replaceFolder(os.DevNull) // No user can create a folder there.
	testkit.Eventually(t, clitest.Patience, "the peer answers after a logout", answers)
	replaceFolder(t.TempDir())
	testkit.Eventually(t, clitest.Patience, "the peer registers in the next session", func() bool {
		cards, _ := filepath.Glob(filepath.Join(session, "hearsay", "card-*"))
		return len(cards) == 1 && answers()
	})
}

func TestTwoPeersKeepTheirSocketsPathsWhicheverNoticesTheRemovalFirst(t *testing.T) {
	session := t.TempDir()
	t.Setenv("XDG_RUNTIME_DIR", session)
	var peers [2]registration
	for i := range peers {
		opened, err := socketFlags{}.openSocket(true)
		clitest.Must(t, err)
		peers[i] = registration{socket: socket.NewRenewable(opened.listener), log: slog.New(slog.DiscardHandler)}
		peers[i].self.Socket = opened.listener.Addr().String()
	}
	clitest.Must(t, os.RemoveAll(filepath.Join(session, "hearsay")))
	for _, r := range []registration{peers[1], peers[0]} {
		want := r.self.Socket
		r.restoreSocket()
		if r.self.Socket != want || r.socket.Lost() {
			t.Errorf("the socket %s is now %s, and is lost: %v", want, r.self.Socket, r.socket.Lost())
		}
		clitest.Must(t, r.socket.Close())
	}
}
