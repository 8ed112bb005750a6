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
	c.sliceSent = 0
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
		// A far side that asks for what we are known to lack may have all the rest. An earlier release takes only what it asks for.
		l.view(o).backfill.passesHoles = o.Had(seq) == seq && l.far.Answers
		b.tellIfGone(l, o, seq)
		if e := b.keptLast(l, o); e != nil && e.Seq < seq {
			b.sendIHave(l, &o.Origin, e.Seq)
		}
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
	for left := historyBytes - c.sliceSent; more && left > len(slice); left -= historySkipCost {
		chunk, e, waits := b.nextOld(l)
		switch {
		case e != nil:
			slice = b.appendOld(slice, l, chunk, e)
		case waits: // the slice goes on with the next page, since each hole ends one
			c.wantsSlice = true
			c.sliceSent += len(slice)
			if len(slice) > 0 {
				b.send(l, slice)
			}
			return
		default:
			more = b.log.Saves() && b.tellUnserved(l)
		}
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
		slice = l.appendHeld(slice, o, e)
		if e.Seq > 1 {
			slice = b.appendEarlier(slice, l, e.Before)
		}
		slice = wire.AppendOld(slice, b.clock(e.Before))
		frame := l.shortened(o, chunk, e)
		if frame == nil {
			frame = chunk.Frame(e)
		}
		slice = append(slice, frame...)
		b.stats.Relayed++
		v.sent = max(v.sent, e.Seq)
		*wants = e.Seq - 1
	}
	if *wants > 0 && b.tellHole(l, o, e, *wants) {
		if lower := b.keptBelow(l, e); lower > 0 {
			b.sendIHave(l, o, lower)
			*wants = 0
		} else {
			b.passHole(l, o)
		}
	}
	return slice
}

// passHole is called where we lack the message that l wants. Among disks we announce the next lower one, and go on there if we may.
func (b *backfill) passHole(l *link, o *journal.Origin) {
	v := &l.views[o.Slot].backfill
	lacked := v.wants
	v.wants = 0
	if !b.policy().holesMayFill {
		return
	}
	b.tellBelow(l, o, lacked)
	switch lower := o.Had(lacked); {
	case lower == lacked:
		b.tellStoredBelow(l, o, lacked)
	case v.passesHoles:
		v.wants = lower
	}
}

// tellStoredBelow is tellsKept for a folder: it announces the highest message that we keep below an evicted one.
func (b *backfill) tellStoredBelow(l *link, o *journal.Origin, evicted uint64) {
	if !l.far.MoreRoom || !l.far.Answers || !b.log.Saves() {
		return
	}
	for _, run := range slices.Backward(b.log.Runs(o)) {
		if run[1] < evicted {
			b.sendIHave(l, o, run[1])
			return
		}
	}
}

// keptBelow returns the next lower message than e that we keep, if l is told of such ones. Otherwise it is 0.
func (b *backfill) keptBelow(l *link, e *journal.Entry) uint64 {
	if _, lower := b.log.At(e.Prev); b.tellsKept(l, lower) {
		return lower.Seq
	}
	return 0
}

// keptLast returns the highest message of o that we keep, if we have evicted the last and l is told of such ones. Otherwise it is nil.
func (s *shared) keptLast(l *link, o *origin) *journal.Entry {
	for _, e := range s.log.Back(&o.Origin) {
		if e.Seq < o.Upto && s.tellsKept(l, e) {
			return e
		}
		break
	}
	return nil
}

// tellsKept reports whether we announce a message that lies below evicted ones: to a far side that has room for more than we have.
// A full log evicts in the order of arrival, so it may lack a run in the middle of an origin, or its end. That is no hole, and no GAP
// shows its start. A neighbor of an earlier release would ask for both sides of the run by turns (onLack).
func (s *shared) tellsKept(l *link, e *journal.Entry) bool {
	return e != nil && !s.expired(e.Published) && l.far.MoreRoom && l.far.Answers && !s.log.Saves()
}
