//go:build unix && !linux

package doctor

import "golang.org/x/sys/unix"

func mayWriteIn(folder string) error { return unix.Access(folder, unix.W_OK|unix.X_OK) }

// isFull always returns false, because free space is checked only on Linux.
func isFull(string) bool { return false }

// lacksInodes always returns false, because inodes are checked only on Linux.
func lacksInodes(string) bool { return false }
