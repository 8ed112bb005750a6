//go:build !unix

package quickio

import "net"

// Writer writes nothing on this system, so the caller must write all data in the ordinary way.
type Writer struct{}

// Attach does nothing.
func (*Writer) Attach(net.Conn) {}

// Write returns 0.
func (*Writer) Write([]byte) int { return 0 }
