package plumtree

import (
	"time"

	"hearsay/peer/journal"
	"hearsay/peer/wire"
)

// sendUpTo sends a GAP or SKIP for all messages up to seq, which was published at the given time.
func (t *Tree) sendUpTo(l *link, write func([]byte, time.Duration, wire.Mark) []byte, o *journal.Origin, seq uint64, published instant) {
	t.tellClock(l)
	t.name(l, o)
	v := &l.views[o.Slot]
	v.told = max(v.told, seq)
	t.send(l, write(nil, t.clock(published), wire.Mark{Number: o.Slot, Seq: seq}))
}

// onGap learns that l keeps nothing that we lack up to seq, which was published at the given time.
func (t *Tree) onGap(l *link, o *origin, seq uint64, at instant) {
	v := &l.views[o.Slot]
	v.learn(seq)
	v.gone, v.goneAt = seq, at
	if seq <= o.Upto {
		return
	}
	l.progress = t.now
	t.miss(o)
	switch {
	case t.giveUp(o):
		t.found(o)
	case o.from == l && seq > o.passed:
		o.patience = 0 // it has answered: the next one is grafted at once
		t.arm(o, 0)
	}
}

// giveUp decides whether what comes next of o is waited for any longer. If not, the next neighbor that goes on behind the
// gap is followed. It reports whether there was something to give up.
func (t *Tree) giveUp(o *origin) bool {
	first, at, deny, claim := uint64(0), instant(0), 0, 0
	for _, l := range t.links {
		switch v := &l.views[o.Slot]; {
		case v.gone > o.passed:
			if deny++; deny == 1 || v.gone < first {
				first, at = v.gone, v.goneAt
			}
		case v.claims > o.passed:
			claim++
		}
	}
	if deny == 0 {
		return false
	}
	o.gone = min(o.gone, t.now)
	waited := t.now - o.gone
	at = max(at, o.Published) // what follows a message is no older
	switch {
	case at < t.since, t.expired(at): // nobody owes it to us, or keeps it
	case claim == 0 && (deny > 1 || waited >= gapPatience): // one neighbor's word is not enough
	case waited >= claimPatience: // whoever claims to have it does not bring it
	default:
		t.arm(o, gapPatience)
		return false
	}
	o.passed, o.Published = first, at // o.gone stays: if the gap grows, it is not waited for anew
	return true
}
