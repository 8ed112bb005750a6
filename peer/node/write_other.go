//go:build !unix

package node

import "net"

// quickWriter writes nothing on this system: all goes through the connection's writer.
type quickWriter struct{}

func (*quickWriter) attach(net.Conn)  {}
func (*quickWriter) write([]byte) int { return 0 }
