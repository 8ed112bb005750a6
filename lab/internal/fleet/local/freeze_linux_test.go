package local

import (
	"os/exec"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// A process that has just ended, and that nobody has waited for, takes SIGSTOP and never stops.
func TestFreezingWhatDoesNotStop(t *testing.T) {
	cmd := exec.Command("true")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer cmd.Wait()
	// WNOWAIT waits for the end of the process, and leaves it unreaped.
	var err error = unix.EINTR
	for err == unix.EINTR {
		err = unix.Waitid(unix.P_PID, cmd.Process.Pid, new(unix.Siginfo), unix.WEXITED|unix.WNOWAIT, nil)
	}
	if err != nil {
		t.Fatal(err)
	}
	r := &run{cmd: cmd, place: &place{}}
	if err := r.Freeze(t.Context()); err == nil || strings.Contains(err.Error(), "%!") {
		t.Errorf("it says: %v", err)
	}
}
