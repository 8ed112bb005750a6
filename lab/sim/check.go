package sim

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"hearsay/lab/topology"
)

// Safety is checked after every event, at the peer to which it happened. The bounds of all tables take long: they are checked
// now and then.

// boundsEvery is how many events of one peer pass between two looks at all of its tables.
const boundsEvery = 64

func (j *linkJudge) checkHost(h *Host) {
	h.judge.turns++
	if h.judge.linksChanged {
		h.judge.linksChanged = false
		j.checkLinks(h)
	}
	if h.judge.turns%boundsEvery == 0 {
		j.checkBounds(h)
	}
}

func (j *linkJudge) checkLinks(h *Host) {
	w := j.w
	links, serve := w.slots(h)
	out, in := h.Degree()
	if out > links || in > serve {
		w.judge.violateAt(h, nil, 0, "slots", fmt.Sprintf("%s has %d of %d outgoing links and %d of %d incoming ones", h.Name, out, links, in, serve))
	}
	for i, l := range h.links {
		if l.id == h.id {
			w.judge.violateAt(h, nil, 0, "pair", fmt.Sprintf("%s has a link to itself", h.Name))
		}
		for _, m := range h.links[i+1:] {
			if l.id == m.id {
				w.judge.violateAt(h, nil, 0, "pair", fmt.Sprintf("%s has two links to %s", h.Name, w.nameOf(l.id)))
			}
		}
	}
}

// Check looks at all of the tables of every peer that runs.
func (w *World) Check() {
	for _, h := range w.hosts {
		if h.alive {
			w.judge.links.checkBounds(h)
		}
	}
}

func (j *linkJudge) checkBounds(h *Host) {
	if err := h.mesh.Check(); err != nil {
		j.w.judge.violateAt(h, nil, 0, "bounds", h.Name+": "+err.Error())
	}
}

// slots are how many links a peer opens and serves.
func (w *World) slots(h *Host) (links, serve int) {
	return cmp.Or(h.options.Links, w.cfg.Links), cmp.Or(h.options.Serve, w.cfg.Serve)
}

// topology is the living peers, each at its number minus one, and their links.
func (j *linkJudge) topology() topology.Mesh {
	w := j.w
	m := topology.Mesh{Peers: make([]topology.Peer, len(w.hosts))}
	for i, h := range w.hosts {
		opens, _ := w.slots(h)
		m.Peers[i] = topology.Peer{Name: h.Name, Running: h.alive, Unreachable: h.firewalled, Opens: opens, Has: len(h.links)}
	}
	m.Links = func(peer int) (list []topology.Link) {
		h := w.hosts[peer]
		for _, l := range h.links {
			far := w.byID[l.id]
			list = append(list, topology.Link{To: far.Number - 1, Agreed: far.id == l.id && h.judge.agrees(l, far)})
		}
		return list
	}
	return m
}

// agrees reports whether the far side of a link has the same connection for it.
func (j *hostJudge) agrees(l linked, far *Host) bool {
	p := j.host.pipe(l.conn)
	return p != nil && slices.ContainsFunc(far.links, func(m linked) bool { return m.id == j.host.id && m.conn == p.toConn && m.out != l.out })
}

// parts is how many the mesh has, and how many peers are in the largest.
func (j *linkJudge) parts() (n, largest int) {
	parts := j.topology().Parts()
	for _, p := range parts {
		largest = max(largest, len(p))
	}
	return len(parts), largest
}

// LinkedTo reports whether the host's peer has a link to another's.
func (h *Host) LinkedTo(far *Host) bool {
	return slices.ContainsFunc(h.links, func(l linked) bool { return l.id == far.id })
}

// Unmeshed is a violation if the mesh is not whole, or nil.
func (w *World) Unmeshed() *Violation {
	if why, _ := w.judge.links.topology().Flaw(); why != "" {
		return &Violation{Rule: "whole", What: why}
	}
	return nil
}

// Undelivered is a violation if something is owed to a peer and was not delivered, or nil.
func (w *World) Undelivered() *Violation { return lost(w.Missing(1)) }

// UndeliveredUpTo is Undelivered for what was published up to a time. Where copies of values never end, some are always under way.
func (w *World) UndeliveredUpTo(until time.Duration) *Violation {
	return lost(w.judge.missing(1, until, true))
}

// Overdue is UndeliveredUpTo without the messages that wait behind one whose only copy damage has destroyed.
func (w *World) Overdue(until time.Duration) *Violation {
	return lost(w.judge.missing(1, until, false))
}

// LastLinked is when a link last came up.
func (w *World) LastLinked() time.Duration { return w.judge.disks.power.linkedAt }

func lost(n int, list []Missing) *Violation {
	if n == 0 {
		return nil
	}
	m := list[0]
	return &Violation{Rule: "lost", Host: m.Host, From: m.Speaker, Seq: m.Seq, What: fmt.Sprintf("%d deliveries are missing: %v", n, m)}
}
