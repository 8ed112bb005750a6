package local

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"sync"

	"hearsay/internal/job"
	"hearsay/lab/fleet/role"
)

// spawner keeps the peers in a job, which ends with this process, however that ends. A paused peer would not notice the end of
// its standard input.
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
		_ = cmd.Process.Kill() // it may have ended
		return errors.Join(fmt.Errorf("put the process into a job object: %w", err), cmd.Wait())
	}
	return nil
}

func (s *spawner) close() {
	if peers, err := s.job(); err == nil {
		peers.Close()
	}
}

// terminate: there is no such signal here. A peer ends, with a goodbye, when its standard input does.
func terminate(*os.Process) error { return errors.ErrUnsupported }
func freeze(p *os.Process) error  { return job.Suspend(p) }
func thaw(p *os.Process) error    { return job.Resume(p) }

// stopped believes the call that has suspended the process.
func stopped(*os.Process) (bool, error) { return true, nil }
