package watch

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"hearsay/lab/fleet"
	"hearsay/lab/quantity"
)

// These are the kinds of recovery steps. They are the values of the attribute hearsay.step.
const (
	stepNoticed = "noticed"
	stepDial    = "dial"
	stepRoot    = "root"
	stepWhole   = "whole"
)

// maxMoves is how many dials and root changes are remembered for faults that have no trace yet. The oldest are dropped first.
const maxMoves = 4096

const dialLinked = "linked"

// step is one thing that the mesh did after a fault, and one span of the fault's trace.
type step struct {
	kind       string
	name       string
	start, end time.Time
	peers      []int   // the peers that performed the step
	outcome    string  // the outcome of a dial
	reason     string  // why a link ended, or a dial failed
	source     SpanRef // the peer's own span, if it has one
}

// move is a peer's possible reaction to a fault: a dial, or a switch to another root of the broadcast tree. Peers do
// not report why they act, so a move is attributed to the last fault before it.
type move struct {
	kind       string // stepDial or stepRoot
	peer       int
	far        string // the ID of the dialled peer, or of the new root
	farName    string // the name or address to show if that ID is unknown
	start, end time.Time
	outcome    string
	reason     string
	source     SpanRef // the peer's span; zero if the move is known only from an event
}

// steps returns what the mesh has done since a fault, sorted by end time.
func (tr *faultTracer) steps(f *Fault) []step {
	if !f.changesLinks() || tr.env.foreign {
		return nil
	}
	moves := tr.movesAfter(f)
	list := slices.Concat(tr.noticeSteps(f), tr.dialSteps(moves), tr.rootSteps(f, moves))
	if f.Healed >= 0 {
		at := f.at.Add(quantity.Duration(f.Healed))
		whole := step{kind: stepWhole, name: "the mesh is whole", start: at, end: at}
		if f.Cut {
			whole.name = "each side is whole"
		}
		list = append(list, whole)
	}
	slices.SortStableFunc(list, func(a, b step) int { return a.end.Compare(b.end) })
	return list
}

// movesAfter returns the dials and root changes between f and the next fault that affects links.
func (tr *faultTracer) movesAfter(f *Fault) (list []move) {
	next := tr.faults.at(f.Number + 1)
	for next != nil && (!next.changesLinks() || !next.at.After(f.at)) {
		next = tr.faults.at(next.Number + 1)
	}
	for _, x := range tr.moves.list {
		// Times that come from a status have a resolution of one millisecond.
		since := !x.end.Before(f.at.Add(-time.Millisecond))
		if since && (next == nil || x.start.Before(next.at)) {
			list = append(list, x)
		}
	}
	return list
}

func (tr *faultTracer) noticeSteps(f *Fault) (list []step) {
	for _, n := range f.notices {
		s := step{
			kind: stepNoticed, name: tr.roster.name(n.peer) + " lost " + tr.roster.farName(n.far),
			start: f.at, end: n.at, peers: []int{n.peer}, reason: n.reason,
		}
		if h := tr.faults.healOf(f, n.peer); h != nil {
			s.source = h.span
		}
		list = append(list, s)
	}
	return list
}

// dialSteps returns one step for each dial. A successful dial is reported by an event, and also by a span if the peer is
// traced, so duplicates are removed.
func (tr *faultTracer) dialSteps(moves []move) (list []step) {
	type link struct {
		peer int
		far  string
	}
	traced := map[link]bool{}
	for _, x := range moves {
		if x.outcome == dialLinked && x.source != (SpanRef{}) {
			traced[link{x.peer, x.far}] = true
		}
	}
	for _, x := range moves {
		if x.kind != stepDial || x.source == (SpanRef{}) && traced[link{x.peer, x.far}] {
			continue
		}
		far := cmp.Or(x.farName, tr.roster.farName(x.far))
		list = append(list, step{
			kind: stepDial, name: tr.roster.name(x.peer) + " dialled " + far + ": " + x.outcome,
			start: x.start, end: x.end, peers: []int{x.peer}, outcome: x.outcome, reason: x.reason, source: x.source,
		})
	}
	return list
}

// rootSteps returns one step for each new root. The step lasts from when the first peer followed that root until the last peer
// did. Roots that peers followed only temporarily are omitted.
func (tr *faultTracer) rootSteps(f *Fault, moves []move) (list []step) {
	last := map[int]move{}
	for _, x := range moves {
		newcomer := f.Kind == fleet.Start && slices.Contains(f.Peers, x.peer)
		if x.kind == stepRoot && !newcomer {
			last[x.peer] = x
		}
	}
	index := map[string]int{}
	for _, peer := range slices.Sorted(maps.Keys(last)) {
		x := last[peer]
		if _, ok := index[x.far]; !ok {
			index[x.far] = len(list)
			list = append(list, step{kind: stepRoot, name: tr.roster.farName(x.far) + " is root", start: x.start, end: x.end})
		}
		s := &list[index[x.far]]
		s.start = earlier(s.start, x.start)
		s.end = later(s.end, x.end)
		s.peers = append(s.peers, peer)
	}
	return list
}
