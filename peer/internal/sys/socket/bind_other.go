//go:build !unix

package socket

import (
	"errors"
	"net"
	"syscall"
)

// errRefused is WSAECONNREFUSED, for which package syscall has no name.
const errRefused = syscall.Errno(10061)

// bind listens on a socket that inherits its folder's access rules, because Windows has no file modes.
func bind(path string, access Access) (net.Listener, error) {
	if access.Group != nil || access.Mode&0o077 != 0 {
		return nil, errors.New("this system has no group and mode for a socket; set the access rules of its folder")
	}
	if len(path) > maxPath {
		return nil, errTooLong(path)
	}
	l, err := net.ListenUnix("unix", &net.UnixAddr{Net: "unix", Name: path})
	if err != nil {
		return nil, err
	}
	l.SetUnlinkOnClose(false) // by then, the path may belong to another socket
	return l, nil
}

func shorten(path string) (short string, release func(), err error) {
	if len(path) > maxPath {
		return "", nil, errTooLong(path)
	}
	return path, func() {}, nil
}

func lockFolder(string) (unlock func()) { return func() {} }

// Squatter always returns false, because files have no numeric owners on this system.
func Squatter(string) (user int, found bool) { return 0, false }
