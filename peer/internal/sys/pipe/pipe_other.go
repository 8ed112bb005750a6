//go:build !linux

package pipe

import "io"

// Pollable returns in, because only Linux can open a pipe again in another mode. Closing the
// result leaves in open.
func Pollable(in io.Reader) io.ReadCloser { return io.NopCloser(in) }
