//go:build !linux

package pipe

import "io"

// Pollable returns in, because only Linux can open a pipe again in another mode. Closing the
// result leaves in open.
func Pollable(in io.Reader) io.ReadCloser { return io.NopCloser(in) }

// Unread reports with ok that it cannot tell, because only Linux shows the content of a pipe at its writing end.
func Unread(io.Writer) (size int, closed, ok bool) { return 0, false, false }

// IsFull reports false, because this system cannot tell.
func IsFull(io.Writer) bool { return false }
