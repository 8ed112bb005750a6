package local

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"sync"

	"hearsay/internal/job"
	"hearsay/internal/role"
)

// spawner puts the peers into a Windows job object, so that they end with this process, even if it is killed. Closing a peer's
// standard input is not enough, because a paused peer would not notice.
type spawner struct{ job func() (*job.Job, error) }

func newSpawner() *spawner { return &spawner{sync.OnceValues(job.New)} }

func (s *spawner) start(cmd *exec.Cmd) error {
	peers, err := s.job()
	if err != nil {
		return err
	}
	role.Detach(cmd)
	if err := cmd.Start(); err != nil {
		return err
	}
	if err := peers.Add(cmd.Process); err != nil {
		_ = cmd.Process.Kill() // an error means that the process has already ended
		return errors.Join(fmt.Errorf("put the process into a job object: %w", err), cmd.Wait())
	}
	return nil
}

func (s *spawner) close() {
	if peers, err := s.job(); err == nil {
		peers.Close()
	}
}

// terminate is unsupported, because Windows has no SIGTERM. A peer shuts down gracefully when its standard input is closed.
func terminate(*os.Process) error { return errors.ErrUnsupported }
func freeze(p *os.Process) error  { return job.Suspend(p) }
func thaw(p *os.Process) error    { return job.Resume(p) }

// stopped always reports true. It assumes that a successful job.Suspend has stopped the process.
func stopped(*os.Process) (bool, error) { return true, nil }
