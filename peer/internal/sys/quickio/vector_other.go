//go:build !linux || race

package quickio

import "net"

// WriterOf returns nil in this build, so the caller writes in the ordinary way.
func WriterOf(net.Conn) func(net.Buffers) error { return nil }
