//go:build unix && !(darwin || dragonfly || freebsd || netbsd || openbsd)

package console

import "golang.org/x/sys/unix"

const (
	getMode = unix.TCGETS
	setMode = unix.TCSETS
	// noKey is _POSIX_VDISABLE, which turns a special character off.
	noKey = 0
)
