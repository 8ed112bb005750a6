//go:build !unix

package quickio

import "net"

// Writer writes nothing on this system: all goes through the connection's writer.
type Writer struct{}

// Attach does nothing.
func (*Writer) Attach(net.Conn) {}

// Write returns 0.
func (*Writer) Write([]byte) int { return 0 }
