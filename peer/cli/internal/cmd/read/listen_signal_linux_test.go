package read

import (
	"path/filepath"
	"syscall"
	"testing"

	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
)

func TestASignalBeforeTheGoalEndsListenByThatSignal(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.StartPeer("ann")
	for _, signal := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM} {
		for _, goal := range []string{"--count=2", "--until=2100-01-01"} {
			position := filepath.Join(t.TempDir(), "position")
			j := sh.Listen(goal, "--resume", position)
			sh.Send("first")
			code := j.WaitFor("first").End(signal)
			status, _ := j.Cmd.ProcessState.Sys().(syscall.WaitStatus)
			// A background job of a script ignores SIGINT, and so do the processes that it starts.
			ignored := signal == syscall.SIGINT && code == 128+int(signal)
			if status.Signal() != signal && !ignored {
				t.Errorf("%s ends at %v with %v", goal, signal, j.Cmd.ProcessState)
			}
			sh.Send("second")
			sh.Start("listen", "--resume", position, "--count", "1").WantOutput("ann: second\n")
		}
		if code := sh.Listen().End(signal); code != exit.OK {
			t.Errorf("a reader without a goal ends at %v with %d", signal, code)
		}
	}
}

func TestACountThatIsReachedWhileDrainingIsASuccess(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.StartPeer("ann")
	j := sh.Listen("--count", "1", "--drain", "1m", "--exec", "kill $PPID; sleep 0.3; cat")
	sh.Send("job")
	j.WantOutput("job")
}
