// Package nodetest keeps the meshes of tests apart that run on one machine at the same time.
package nodetest

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"testing"
)

// The ports above those that Linux gives out, and far from 49152, where peers begin to look for a free one.
const firstPort, ports = 61000, 4500

// Addr returns a loopback address for Config.Listen. No other call returns it until the test ends, in any process.
//
// Port 0 will not do for a node that others join. It stands for the first free port, so when the node ends, a peer of another
// test soon gets the same. The others then join that one, and two meshes become one.
func Addr(t testing.TB) string {
	t.Helper()
	var err error
	for range ports {
		addr := fmt.Sprintf("127.0.0.1:%d", firstPort+rand.IntN(ports))
		if err = reserve(t, addr); err == nil {
			return addr
		}
	}
	t.Fatalf("no port from %d to %d is free: %v", firstPort, firstPort+ports-1, err)
	return ""
}

// reserve checks that a TCP address is free, and holds the UDP port of the same number as a lock.
func reserve(t testing.TB, addr string) error {
	lock, err := net.ListenPacket("udp", addr)
	if err != nil {
		return err
	}
	t.Cleanup(func() { lock.Close() })
	l, err := net.Listen("tcp", addr)
	if err != nil {
		return err
	}
	if err := l.Close(); err != nil {
		return err
	}
	// If another test starts a process meanwhile, that process shares the listener until it calls exec.
	conn, err := net.Dial("tcp", addr)
	if err != nil {
		return nil
	}
	return errors.Join(errors.New("a child process still holds the listener"), conn.Close())
}
