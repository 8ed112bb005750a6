package node_test

import (
	"bytes"
	"context"
	"io"
	"net"
	"net/netip"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"hearsay/peer/node"
	"hearsay/peer/node/nodetest"
)

// listen relays all that the victim and a newcomer say to each other. It reads the messages of an open mesh, and nothing of a
// keyed one.
func listen(t *testing.T, v *victim) {
	w := &wiretap{to: v.Addr().String()}
	at := w.open(t)
	defer w.close()
	far := v.start(t, node.Config{Name: "far", NoMulticast: true, Join: []string{at}, Network: tapped{node.SystemNetwork(), at}})
	defer far.Close()
	if m, err := read(far).next(t, 10*time.Second); err != nil || !strings.HasPrefix(string(m.Text), "said ") {
		t.Fatalf("got %q (%v)", m.Text, err)
	}
	for _, secret := range []string{"said ", "HELLO", string(v.ID())} {
		if heard := w.heard(secret); heard == (v.file != "") {
			t.Errorf("%q is heard: %v", secret, heard)
		}
	}
}

// tapped is the network of a peer whose only way to the others leads through a wiretap.
type tapped struct {
	node.Network
	at string
}

func (n tapped) Dial(ctx context.Context, to netip.AddrPort) (net.Conn, error) {
	if to.String() != n.at {
		return nil, syscall.ECONNREFUSED
	}
	return n.Network.Dial(ctx, to)
}

func (n tapped) Listen(addr string) (net.Listener, error) {
	l, err := n.Network.Listen(addr)
	return firewalled{l}, err
}

type firewalled struct{ net.Listener }

func (l firewalled) Accept() (net.Conn, error) {
	for {
		c, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		c.Close()
	}
}

// wiretap relays connections and keeps what passes.
type wiretap struct {
	to string
	l  net.Listener
	wg sync.WaitGroup

	mu  sync.Mutex
	buf bytes.Buffer
}

func (w *wiretap) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.buf.Write(p)
}

func (w *wiretap) heard(text string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return bytes.Contains(w.buf.Bytes(), []byte(text))
}

// open returns the address that leads to the other.
func (w *wiretap) open(t *testing.T) string {
	t.Helper()
	var err error
	if w.l, err = net.Listen("tcp", nodetest.Addr(t)); err != nil {
		t.Fatal(err)
	}
	w.wg.Go(func() {
		for {
			near, err := w.l.Accept()
			if err != nil {
				return
			}
			far, err := net.Dial("tcp", w.to)
			if err != nil {
				near.Close()
				continue
			}
			w.wg.Go(func() { w.relay(near, far) })
			w.wg.Go(func() { w.relay(far, near) })
		}
	})
	return w.l.Addr().String()
}

// close waits until both sides have hung up.
func (w *wiretap) close() {
	w.l.Close()
	w.wg.Wait()
}

func (w *wiretap) relay(from, to net.Conn) {
	defer to.Close()
	io.Copy(to, io.TeeReader(from, w))
}
