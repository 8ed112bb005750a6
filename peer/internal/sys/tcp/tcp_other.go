//go:build !linux

package tcp

import (
	"net"
	"time"
)

func limitUnsent(*net.TCPConn, int) {}

// LimitBackoff does nothing, since only Linux has the option.
func LimitBackoff(*net.TCPConn, time.Duration) {}

// Silence always returns false, since it is implemented only for Linux.
func Silence(*net.TCPConn) (silent time.Duration, unanswered bool) { return 0, false }

// Acknowledged always returns 0, since it is implemented only for Linux.
func Acknowledged(*net.TCPConn) uint64 { return 0 }

// SinceData always returns false, since it is implemented only for Linux.
func SinceData(net.Conn) (silent time.Duration, known bool) { return 0, false }
