//go:build !unix

package node

import (
	"io"
	"net"
)

// readerOf returns the cheapest way to read c.
func readerOf(c net.Conn) io.Reader { return c }
