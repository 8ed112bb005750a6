//go:build unix

package run

import (
	"os/exec"
	"os/signal"
	"strings"
	"syscall"
	"testing"

	"hearsay/peer/cli/internal/clitest"
)

func TestOpenPeerSaysGoodbyeAtSIGHUP(t *testing.T) {
	if signal.Ignored(syscall.SIGHUP) {
		t.Skip("the tests run under nohup, and so would the peer")
	}
	t.Parallel()
	p := clitest.StartPeer(t, clitest.FreeGroup(), "ann")
	if err := p.Cmd.Process.Signal(syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	if err := p.Cmd.Wait(); err != nil || !strings.Contains(p.Stderr.String(), "msg=leaving") {
		t.Errorf("it ended without a goodbye (%v)", err)
	}
}

func TestPeerUnderNohupOutlivesSIGHUP(t *testing.T) {
	t.Parallel()
	peer := clitest.PeerCommand(t, clitest.FreeGroup(), "ann")
	cmd := exec.Command("sh", append([]string{"-c", `trap "" HUP; exec "$@"`, "sh"}, peer.Args...)...)
	cmd.Env = peer.Env
	var log clitest.SyncBuffer
	cmd.Stderr = &log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	}()
	clitest.Until(t, clitest.Patience, "it has started", func() bool { return strings.Contains(log.String(), "msg=API") })
	if err := cmd.Process.Signal(syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(log.String(), "msg=API addr=")
	p := &clitest.Process{T: t, API: strings.Fields(rest)[0]}
	p.Status()
	if strings.Contains(log.String(), "msg=leaving") {
		t.Error("it has left")
	}
}
