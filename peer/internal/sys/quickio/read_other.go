//go:build !unix

package quickio

import (
	"io"
	"net"
)

// ReaderOf returns the cheapest way to read c.
func ReaderOf(c net.Conn) io.Reader { return c }
