//go:build unix && !linux

package nodefleet

import "os/exec"

// Only Linux lets the keeper adopt processes that have left the node's process group, and has /proc.

func adoptOrphans(*exec.Cmd) {}
func runnable(int) bool      { return false }
func killOrphans()           {}
