//go:build unix && !linux

package local

import (
	"os"
	"os/exec"

	"hearsay/internal/role"
)

// spawner starts processes that end with their standard input, which is ours. Only Linux also ends one that is paused.
type spawner struct{}

func newSpawner() *spawner { return &spawner{} }

func (s *spawner) start(cmd *exec.Cmd) error {
	role.Detach(cmd)
	return cmd.Start()
}

func (s *spawner) close() {}

// stopped: the answer is not to be had here without privileges, so the signal itself is believed.
func stopped(*os.Process) (bool, error) { return true, nil }
