package node

import (
	"cmp"

	"hearsay/internal/readers"
	"hearsay/peer/internal/gateway"
)

func init() {
	gateway.Open = func(n gateway.Node) *gateway.Core { return n.(*Node).core() }
}

func (n *Node) core() *gateway.Core {
	return &gateway.Core{
		Loop: n.shell.Loop, Sender: n.sender,
		Folder: n.cfg.Data, SetBytes: cmp.Or(n.cfg.RetainBytes64, DefaultRetainBytes),
		Log: n.shell.Mesh.Log(), WithReader: n.withReader, FillAll: n.subs.StopSparing, SetOverlay: n.setOverlay,
	}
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
