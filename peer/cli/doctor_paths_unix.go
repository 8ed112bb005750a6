//go:build unix && !linux

package cli

import "golang.org/x/sys/unix"

func mayWriteIn(folder string) error { return unix.Access(folder, unix.W_OK|unix.X_OK) }

// isFull does not look: free room is checked on Linux only.
func isFull(string) bool { return false }
