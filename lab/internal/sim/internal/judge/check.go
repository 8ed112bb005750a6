package judge

import (
	"fmt"
	"slices"
	"time"

	"hearsay/internal/core/wire"
	"hearsay/internal/topology"
)

// Safety is checked after every event, at the peer to which it happened. The bounds of all tables take long: they are checked
// now and then.

// boundsEvery is how many events of one peer pass between two looks at all of its tables.
const boundsEvery = 64

// linked is a link that a peer has reported.
type linked struct {
	conn  wire.Conn
	id    wire.ID
	out   bool
	since time.Duration
}

// NoteLinkUp records a new link to the peer with the given ID. The argument out says whether this peer has dialled it.
func (h *Host) NoteLinkUp(conn wire.Conn, id wire.ID, out bool) {
	h.links = append(h.links, linked{conn, id, out, h.w.now})
	h.linksChanged = true
	h.w.disks.noteLink()
}

// NoteLinkDown records the end of a link.
func (h *Host) NoteLinkDown(conn wire.Conn) {
	h.links = slices.DeleteFunc(h.links, func(l linked) bool { return l.conn == conn })
	h.linksChanged = true
	h.linkedUntil = h.w.now
}

// degree is how many links the peer has, out and in.
func (h *Host) degree() (out, in int) {
	for _, l := range h.links {
		if l.out {
			out++
		}
	}
	return out, len(h.links) - out
}

// NoteTurn checks the peer after it has handled an event.
func (h *Host) NoteTurn() {
	h.turns++
	if h.linksChanged {
		h.linksChanged = false
		h.w.links.checkLinks(h)
	}
	if h.turns%boundsEvery == 0 {
		h.w.links.checkBounds(h)
	}
}

func (j *linkJudge) checkLinks(h *Host) {
	w := j.w
	links, serve := h.options.Links, h.options.Serve
	out, in := h.degree()
	if out > links || in > serve {
		w.violateAt(h, nil, 0, "slots", fmt.Sprintf("%s has %d of %d outgoing links and %d of %d incoming ones", h.Name, out, links, in, serve))
	}
	for i, l := range h.links {
		if l.id == h.id {
			w.violateAt(h, nil, 0, "pair", fmt.Sprintf("%s has a link to itself", h.Name))
		}
		for _, m := range h.links[i+1:] {
			if l.id == m.id {
				w.violateAt(h, nil, 0, "pair", fmt.Sprintf("%s has two links to %s", h.Name, w.NameOf(l.id)))
			}
		}
	}
}

// Check looks at all of the tables of every peer that runs.
func (w *World) Check() {
	for _, h := range w.hosts {
		if h.alive {
			w.links.checkBounds(h)
		}
	}
}

func (j *linkJudge) checkBounds(h *Host) {
	if err := h.peer.Check(); err != nil {
		j.w.violateAt(h, nil, 0, "bounds", h.Name+": "+err.Error())
	}
}

// Topology is the living peers, each at its number minus one, and their links.
func (w *World) Topology() topology.Mesh {
	m := topology.Mesh{Peers: make([]topology.Peer, len(w.hosts))}
	for i, h := range w.hosts {
		m.Peers[i] = topology.Peer{Name: h.Name, Running: h.alive, Unreachable: h.firewalled, Opens: h.options.Links, Has: len(h.links)}
	}
	m.Links = func(peer int) (list []topology.Link) {
		h := w.hosts[peer]
		for _, l := range h.links {
			far := w.byID[l.id]
			list = append(list, topology.Link{To: far.Number - 1, Agreed: far.id == l.id && h.agrees(l, far)})
		}
		return list
	}
	return m
}

// agrees reports whether the far side of a link has the same connection for it.
func (h *Host) agrees(l linked, far *Host) bool {
	c, open := h.peer.Connection(l.conn)
	return open && slices.ContainsFunc(far.links, func(m linked) bool { return m.id == h.id && m.conn == c.Far && m.out != l.out })
}

// Parts is how many the mesh has, and how many peers are in the largest.
func (w *World) Parts() (n, largest int) {
	parts := w.Topology().Parts()
	for _, p := range parts {
		largest = max(largest, len(p))
	}
	return len(parts), largest
}

// Unmeshed is a violation if the mesh is not whole, or nil.
func (w *World) Unmeshed() *Violation {
	if why, _ := w.Topology().Flaw(); why != "" {
		return &Violation{Rule: "whole", What: why}
	}
	return nil
}

// Undelivered is a violation if something is owed to a peer and was not delivered, or nil.
func (w *World) Undelivered() *Violation { return lost(w.Missing(1)) }

// UndeliveredUpTo is Undelivered for what was published up to a time. Where copies of values never end, some are always under way.
func (w *World) UndeliveredUpTo(until time.Duration) *Violation {
	return lost(w.missing(1, until, true))
}

// Overdue is UndeliveredUpTo without the messages that wait behind one whose only copy a disk fault has destroyed.
func (w *World) Overdue(until time.Duration) *Violation {
	return lost(w.missing(1, until, false))
}

// LastLinked is when a link last came up.
func (w *World) LastLinked() time.Duration { return w.disks.power.linkedAt }

func lost(n int, list []Missing) *Violation {
	if n == 0 {
		return nil
	}
	m := list[0]
	return &Violation{Rule: "lost", Host: m.Host, From: m.Speaker, Seq: m.Seq, What: fmt.Sprintf("%d deliveries are missing: %v", n, m)}
}
