//go:build unix

package cli

import (
	"os/exec"
	"os/signal"
	"strings"
	"syscall"
	"testing"
)

func TestOpenPeerSaysGoodbyeAtSIGHUP(t *testing.T) {
	if signal.Ignored(syscall.SIGHUP) {
		t.Skip("the tests run under nohup, and so would the peer")
	}
	t.Parallel()
	p := startPeer(t, freeGroup(), "ann")
	if err := p.cmd.Process.Signal(syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	if err := p.cmd.Wait(); err != nil || !strings.Contains(p.stderr.String(), "msg=leaving") {
		t.Errorf("it ended without a goodbye (%v)", err)
	}
}

func TestPeerUnderNohupOutlivesSIGHUP(t *testing.T) {
	t.Parallel()
	peer := peerCommand(t, freeGroup(), "ann")
	cmd := exec.Command("sh", append([]string{"-c", `trap "" HUP; exec "$@"`, "sh"}, peer.Args...)...)
	cmd.Env = peer.Env
	var log syncBuffer
	cmd.Stderr = &log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	}()
	until(t, patience, "it has started", func() bool { return strings.Contains(log.String(), "msg=API") })
	if err := cmd.Process.Signal(syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(log.String(), "msg=API addr=")
	p := &process{t: t, api: strings.Fields(rest)[0]}
	p.status()
	if strings.Contains(log.String(), "msg=leaving") {
		t.Error("it has left")
	}
}
