//go:build darwin || dragonfly || freebsd || netbsd || openbsd

package console

import "golang.org/x/sys/unix"

const (
	getMode = unix.TIOCGETA
	setMode = unix.TIOCSETA
	// noKey is _POSIX_VDISABLE, which turns a special character off.
	noKey = 0xff
)
