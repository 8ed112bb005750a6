package node

import (
	"cmp"
	"io"
	"net"
	"time"

	"hearsay/internal/readers"
	"hearsay/peer/internal/gateway"
)

func init() {
	gateway.Open = func(n gateway.Node) *gateway.Core { return n.(*Node).core() }
}

func (n *Node) core() *gateway.Core {
	q := &n.outgoing
	return &gateway.Core{
		SetBytes: cmp.Or(n.cfg.RetainBytes64, DefaultRetainBytes),
		Folder:   n.cfg.Data, Now: n.clock.now, Call: n.call, Try: n.tryTurn, Wake: q.signal, AwaitValues: n.awaitValues,
		Outbox: q.Outbox, Shared: &q.mu, Socket: quickSocket,
		Log: n.mesh.Log(), Publish: q.publish, WithReader: n.withReader, FillAll: n.subs.StopSparing, SetOverlay: n.setOverlay,
	}
}

// tryTurn is quickTurn for any function.
func (n *Node) tryTurn(f func(now time.Time)) bool {
	if !n.turn.TryLock() {
		return false
	}
	defer n.turn.Unlock()
	if n.leaving {
		return false
	}
	n.checkClock()
	f(n.clock.now())
	n.endTurn()
	return true
}

func quickSocket(c net.Conn) (io.Reader, func([]byte) int) {
	w := new(quickWriter)
	w.attach(c)
	return readerOf(c), w.write
}

func (n *Node) withReader(f gateway.Feed, use func(*readers.Reader)) {
	s := f.(*Feed).sub
	n.fill(s)
	s.mu.Lock()
	defer s.mu.Unlock()
	use(s.reader)
}

func (n *Node) setOverlay(o gateway.Overlay) {
	n.values.overlay = o
	for _, s := range n.subs.All() {
		n.amend(s, &readers.Options{})
	}
}

// amend puts a subscription under the overlay, if there is one.
func (n *Node) amend(s *Subscription, options *readers.Options) {
	var amender readers.Amender
	if o := n.values.overlay; o != nil && !options.Feed {
		amender = o.Reader(options)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reader.Amend(amender)
}
