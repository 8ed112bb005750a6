package watch

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/fleet"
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
	actor      int       // the peer whose service the span belongs to; 0 for the lab
	peers      []int     // the peers that performed the step
	outcome    string    // the outcome of a dial
	reason     string    // why a link ended, or a dial failed
	noticedAt  time.Time // when the peer noticed a loss
	source     SpanRef   // the peer's own span, if it has one
	dials      []step    // the dials that a loss caused, or that a new peer made
	ticks      []tick    // what else the peer did during the step
}

// tick is an event of a step's span. Jaeger draws it as a line on the bar.
type tick struct {
	name string
	at   time.Time
}

func byStart(a, b step) int { return a.start.Compare(b.start) }

// move is a peer's possible reaction to a fault: a dial, or a switch to another root of the broadcast tree. Peers do
// not report why they act, so a move is attributed to the last fault before it.
type move struct {
	kind       string // stepDial or stepRoot; while the mesh forms, also stepAnnounce or stepDiscover
	peer       int
	far        string // the ID of the dialled peer, or of the new root
	farName    string // the name or address to show if that ID is unknown
	start, end time.Time
	outcome    string
	reason     string
	repeated   bool    // the dial is a periodic retry, and not part of a heal
	source     SpanRef // the peer's span; zero if the move is known only from an event
}

// steps returns what the mesh has done since a fault, with each cause before its effects. It also returns the number of
// unsuccessful dials that it left out.
func (tr *faultTracer) steps(f *Fault) (list []step, omitted int) {
	if !f.changesLinks() || tr.env.foreign {
		return nil, 0
	}
	moves := tr.movesAfter(f)
	dials, omitted := untilLastLink(tr.dialSteps(f, moves))
	losses := tr.noticeSteps(f)
	otherDials := nestDials(losses, dials)
	list = slices.Concat(losses, otherDials, tr.rootSteps(f, moves))
	slices.SortStableFunc(list, byStart)
	if f.Healed >= 0 && len(f.back) == 0 {
		list = append(list, wholeStep(f, list))
	}
	return list, omitted
}

// movesAfter returns the survivors' dials and root changes between f and the next fault that affects
// links. A link to a peer that the same fault ends a moment later has healed nothing, and is left out.
func (tr *faultTracer) movesAfter(f *Fault) (list []move) {
	next := tr.faults.next(f)
	for _, x := range tr.moves.list {
		// Times that come from a status have a resolution of one millisecond.
		since := !x.end.Before(f.at.Add(-time.Millisecond))
		if !since || next != nil && !x.start.Before(next.at) {
			continue
		}
		far := tr.roster.numberOf(x.far)
		doomed := f.removes(x.peer) || x.outcome == dialLinked && (f.removes(far) || f.removesUnmet(x.far))
		routine := x.kind == stepDial && f.isRoutine(&x, far)
		if !doomed && !routine {
			list = append(list, x)
		}
	}
	return list
}

// noticeSteps returns one step for each lost link, in the order in which the peers noticed. Each begins when the
// fault hit the lost peer.
func (tr *faultTracer) noticeSteps(f *Fault) (list []step) {
	for _, n := range f.notices {
		s := step{
			kind: stepNoticed, name: tr.roster.name(n.peer) + " lost " + tr.roster.farName(n.far),
			start: tr.faults.beganFor(f, n.far), end: n.at, noticedAt: n.at, actor: n.peer, peers: []int{n.peer}, reason: n.reason,
		}
		if h := tr.faults.healOf(f, n.peer); h != nil {
			s.source = h.span
		}
		list = append(list, s)
	}
	slices.SortStableFunc(list, func(a, b step) int { return a.noticedAt.Compare(b.noticedAt) })
	return list
}

// dialSteps returns one step for each dial that the fault may have caused, in the order in which they began.
func (tr *faultTracer) dialSteps(f *Fault, moves []move) (list []step) {
	for _, x := range distinctDials(moves) {
		unrelated := x.outcome != dialLinked && (x.repeated || x.start.Before(f.at.Add(-time.Millisecond)))
		if !unrelated {
			list = append(list, dialStep(tr.roster, x))
		}
	}
	slices.SortStableFunc(list, byStart)
	return list
}

// distinctDials returns the dials among moves, each once. A successful dial is reported by an
// event, and also by a span if the peer is traced. An exporter may send a span twice.
func distinctDials(moves []move) (list []move) {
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
	seen := map[move]bool{}
	for _, x := range moves {
		duplicate := seen[x] || x.source == (SpanRef{}) && traced[link{x.peer, x.far}]
		seen[x] = true
		if x.kind == stepDial && !duplicate {
			list = append(list, x)
		}
	}
	return list
}

func dialStep(ros *roster, x move) step {
	far := cmp.Or(x.farName, ros.farName(x.far))
	name := ros.name(x.peer) + " dialled " + far + ": " + x.outcome
	if x.reason != "" {
		name += " (" + x.reason + ")"
	}
	return step{
		kind: stepDial, name: name, start: x.start, end: x.end,
		actor: x.peer, peers: []int{x.peer}, outcome: x.outcome, reason: x.reason, source: x.source,
	}
}

// untilLastLink removes the dials that ended after the last new link, and counts them. A dial to a dead machine takes a second
// to fail, which would dwarf a recovery of a millisecond. If there is no new link, the failed dials show why, so they stay.
func untilLastLink(dials []step) (kept []step, omitted int) {
	var last time.Time
	for _, d := range dials {
		if d.outcome == dialLinked {
			last = later(last, d.end)
		}
	}
	all := len(dials)
	kept = slices.DeleteFunc(dials, func(d step) bool { return !last.IsZero() && d.end.After(last) })
	return kept, all - len(kept)
}

// nestDials puts each dial beneath the loss that caused it, and extends that loss to the dial's end. It returns the dials of
// peers that have lost no link.
func nestDials(losses, dials []step) (others []step) {
	for _, d := range dials {
		loss := lossBefore(losses, &d)
		if loss == nil {
			others = append(others, d)
			continue
		}
		loss.dials = append(loss.dials, d)
		loss.end = later(loss.end, d.end)
	}
	return others
}

// lossBefore returns the last loss that the dialling peer noticed before a dial, or nil if that peer has lost no link. A
// status may date a loss only roughly, so a dial that seems to precede all losses belongs to the first.
func lossBefore(losses []step, dial *step) (found *step) {
	for i := range losses {
		loss := &losses[i]
		if loss.actor == dial.actor && (found == nil || !loss.noticedAt.After(dial.start)) {
			found = loss
		}
	}
	return found
}

// rootSteps returns one step for each new root. The step lasts until the last peer followed that root. It begins when the first
// link was lost, or else when the first peer followed that root. Roots that peers followed only temporarily are omitted.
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
			list = append(list, step{
				kind: stepRoot, name: tr.roster.farName(x.far) + " is root", start: x.start, end: x.end, actor: tr.roster.numberOf(x.far),
			})
		}
		s := &list[index[x.far]]
		s.start = earlier(s.start, x.start)
		s.end = later(s.end, x.end)
		s.peers = append(s.peers, peer)
	}
	for i := range list {
		for _, n := range f.notices {
			list[i].start = earlier(list[i].start, n.at)
		}
	}
	return list
}

// wholeStep returns the last step. It lasts from when all peers had noticed the fault until the mesh had its links and its root.
func wholeStep(f *Fault, before []step) step {
	whole := step{kind: stepWhole, name: "the mesh is whole", start: f.at, end: f.at.Add(quantity.Duration(f.Healed))}
	if !f.dated() {
		whole.end = f.at // Only the steps show when it ended.
	}
	if f.Cut {
		whole.name = "each side is whole"
	}
	for _, s := range before {
		whole.start = later(whole.start, later(s.start, s.noticedAt))
		if s.kind == stepRoot || s.outcome == dialLinked {
			whole.end = later(whole.end, s.end)
		}
		for _, d := range s.dials {
			if d.outcome == dialLinked {
				whole.end = later(whole.end, d.end)
			}
		}
	}
	whole.start = earlier(whole.start, whole.end)
	return whole
}
