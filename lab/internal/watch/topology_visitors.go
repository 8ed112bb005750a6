package watch

import (
	"slices"
	"time"
)

// A visitor is a peer that the lab did not start. It gets a peer number, so that the web page can draw it and a
// partition can include it. It reports nothing to the lab. Its links are known only from its neighbors' reports, and
// the lab expects no deliveries at it.

// moveBeside handles a visitor (a peer that the lab did not start) that joins during a partition. It puts the visitor
// on the same side as the peer visitor.Beside, and reports whether that has changed the network.
func (topo *topology) moveBeside(visitor *place, now time.Time) bool {
	n := topo.network()
	if !n.Cut() || n.Beside[visitor.Number] == visitor.Beside {
		return false
	}
	topo.networks.add(now, n.WithBeside(visitor.Number, visitor.Beside))
	topo.relinkTo(visitor)
	return true
}

// relinkTo recomputes the links of a visitor. It checks all peers, because a visitor reports no link ends itself.
func (topo *topology) relinkTo(visitor *place) {
	for _, q := range topo.roster.all() {
		if q.seen {
			topo.relink(visitor.Number, q.Number)
		}
	}
}

// mirror derives a visitor's end of a link from the end that the other peer reports. It also reports whether the link is to
// the visitor's current run.
func (topo *topology) mirror(visitor, peer *place) (*end, bool) {
	e := peer.ends[visitor.ID]
	if e == nil || !visitor.Alive {
		return nil, false
	}
	return &end{out: !e.out, eager: e.eager, since: e.since}, true
}

// linkedOnItsSide reports whether a peer on a visitor's side has a link with it.
func (topo *topology) linkedOnItsSide(visitor *place) bool {
	return slices.ContainsFunc(topo.roster.all(), func(q *place) bool {
		return q.ends[visitor.ID] != nil && !topo.apart(visitor.Number, q.Number)
	})
}

// unlinked returns an explanation if a visitor has no link although a peer on its side could accept one. Otherwise it returns
// "". This includes a visitor that left during the current partition, because no peer would notice if that visitor restarted.
func (topo *topology) unlinked(p *place) string {
	if !p.Visitor || topo.linkedOnItsSide(p) || !p.Alive && !topo.leftDuringCut(p) {
		return ""
	}
	i := slices.IndexFunc(topo.roster.all(), func(q *place) bool {
		return q.running() && !q.Visitor && !q.unreachable() && !topo.apart(p.Number, q.Number)
	})
	switch {
	case i < 0:
		return ""
	case !topo.network().Cut():
		return p.displayName() + " has no link: it has exited, or has not reconnected yet"
	}
	return p.displayName() + " has no link: it has exited, or knows no peer on its side of the partition (add one to its --join, such as " +
		topo.roster.all()[i].displayName() + ")"
}

func (topo *topology) leftDuringCut(visitor *place) bool {
	n, last := topo.network(), visitor.current()
	return n.Cut() && last != nil && (n.Names(visitor.Number) || last.ended.After(topo.networks[len(topo.networks)-1].from))
}

// visitorIsRoot reports whether peers follow a visitor as their root. A visitor does not report its own root.
func (topo *topology) visitorIsRoot(visitor *place) bool {
	return topo.linkedOnItsSide(visitor) && slices.ContainsFunc(topo.roster.all(), func(q *place) bool {
		return q.running() && q.root != "" && q.root == visitor.ID
	})
}
