//go:build !linux

package consumer

import (
	"context"
	"os/exec"
)

func startChild(cmd *exec.Cmd) error { return cmd.Start() }
func waitChild(cmd *exec.Cmd) error  { return cmd.Wait() }

// ReapOrphans has nothing to do: only on Linux is a reader the first process of a container.
func ReapOrphans(context.Context) {}
