package plumtree

import (
	"cmp"
	"slices"

	"hearsay/peer/journal"
	"hearsay/peer/wire"
)

// The serving side of backfill: a neighbor asks for history, and gets it slice by slice.

// onHistory takes a HISTORY frame, before its marks. One without marks asks for a slice, and one with marks begins anew.
func (b *backfill) onHistory(l *link, hasMarks bool) {
	c := &l.backfill
	c.wantsSlice = !hasMarks
	if hasMarks && c.at != (journal.Place{}) {
		c.at = journal.Place{}
		c.inFiles = false
		for i := range l.views {
			l.views[i].backfill.wants = 0
		}
	}
}

// onHistoryMark takes one mark of a HISTORY frame.
func (b *backfill) onHistoryMark(l *link, o *origin, seq uint64) {
	b.tellBelow(l, &o.Origin, seq)
	if o.Hole(seq).High == o.Upto && l.view(o).has == 0 { // damage has taken the last ones, and any message can be its first
		seq = cmp.Or(o.Had(seq), seq)
	}
	inLowerHole := seq <= o.Top().Low && o.Had(seq) != seq // told of that, it would graft in vain
	if seq <= o.Upto && !inLowerHole {
		l.view(o).backfill.wants = seq
		b.tellIfGone(l, o, seq)
	}
}

// serveAt is when l gets its next slice.
func (b *backfill) serveAt(l *link) instant {
	if !l.backfill.wantsSlice || l.full || l.backfill.inFiles && l.backfill.pages.Waits(&b.log) {
		return never
	}
	return max(b.now, l.backfill.sliceAt)
}

// serve sends l a slice of the history that its far side wants, if that is due.
func (b *backfill) serve(l *link) {
	if b.now < b.serveAt(l) {
		return
	}
	c := &l.backfill
	c.wantsSlice = false
	c.sliceAt = b.now + historyPause
	if c.at == (journal.Place{}) {
		c.at = b.log.End()
	}
	var slice []byte
	more := slices.ContainsFunc(l.views, func(v view) bool { return v.backfill.wants > 0 })
	for left := historyBytes; more && left > len(slice); left -= historySkipCost {
		chunk, e, waits := b.nextOld(l)
		if waits && len(slice) == 0 {
			c.wantsSlice = true
			return
		}
		if e == nil {
			more = waits
			break
		}
		slice = b.appendOld(slice, l, chunk, e)
	}
	if !more && b.log.Saves() {
		b.tellUnserved(l)
	}
	b.send(l, wire.AppendMore(slice, more))
}

// appendOld adds a message to a slice if it is the next that the far side wants.
func (b *backfill) appendOld(slice []byte, l *link, chunk *journal.Chunk, e *journal.Entry) []byte {
	o := b.log.Of(e)
	v := &l.views[e.Slot]
	wants := &v.backfill.wants
	if o == nil || *wants == 0 || e.Seq < *wants {
		return slice
	}
	if b.expired(e.Published) {
		b.sendUpTo(l, wire.AppendGap, o, e.Seq, e.Published)
		*wants = 0
		return slice
	}
	if e.Seq == *wants {
		b.tellClock(l)
		b.mark(l, o, e.Seq)
		if e.Seq > 1 {
			slice = b.appendEarlier(slice, l, e.Before)
		}
		slice = wire.AppendOld(slice, b.clock(e.Before))
		slice = append(slice, chunk.Frame(e)...)
		b.stats.Relayed++
		v.sent = max(v.sent, e.Seq)
		*wants = e.Seq - 1
	}
	if *wants > 0 && b.tellHole(l, o, e, *wants) {
		if lower := b.keptBelow(l, e); lower > 0 {
			b.sendIHave(l, o, lower)
		} else if b.policy().holesMayFill {
			b.tellBelow(l, o, *wants)
		}
		*wants = 0
	}
	return slice
}

// keptBelow returns the next lower message than e that we keep, if the far side has room for more than we have. Otherwise it is 0.
// A full log evicts in the order of arrival, so it may lack a run in the middle of an origin. That is no hole, and no GAP shows its start.
// A neighbor of an earlier release would ask for both sides of the run by turns (onLack).
func (b *backfill) keptBelow(l *link, e *journal.Entry) uint64 {
	if !l.far.MoreRoom || !l.far.Answers || b.log.Saves() {
		return 0
	}
	_, lower := b.log.At(e.Prev)
	if lower == nil || b.expired(lower.Published) {
		return 0
	}
	return lower.Seq
}
