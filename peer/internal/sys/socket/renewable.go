package socket

import (
	"net"
	"os"
	"sync/atomic"
)

// Renewable is a listener whose socket can be replaced after its file was removed. The server that
// accepts from it keeps its connections and its state.
type Renewable struct{ current atomic.Pointer[listener] }

// NewRenewable takes over a listener that [Listen] has returned.
func NewRenewable(l net.Listener) *Renewable {
	r := new(Renewable)
	r.current.Store(l.(*listener))
	return r
}

// Lost reports whether the socket's path no longer leads to this listener.
func (r *Renewable) Lost() bool {
	l := r.current.Load()
	now, err := os.Lstat(l.path)
	return err != nil || !os.SameFile(now, l.made)
}

// Renew continues with another listener that [Listen] has returned. It must not be called during or
// after Close.
func (r *Renewable) Renew(l net.Listener) {
	lost := r.current.Swap(l.(*listener))
	_ = lost.Listener.Close() // Its path now belongs to another socket, or to none.
}

// Accept waits for a connection to the current socket.
func (r *Renewable) Accept() (net.Conn, error) {
	for {
		l := r.current.Load()
		conn, err := l.Accept()
		if err == nil || l == r.current.Load() {
			return conn, err
		}
	}
}

// Addr returns the path of the current socket.
func (r *Renewable) Addr() net.Addr { return r.current.Load().Addr() }

// Close closes and removes the current socket.
func (r *Renewable) Close() error { return r.current.Load().Close() }
