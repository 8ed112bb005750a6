package journal

// After a restart, each range of sequence numbers that the data folder lacks becomes a hole. If the
// files have messages 51 to 90, they do not show whether 1 to 50 have yet to arrive, or were
// deleted for their age. So the peer saves, for each origin, the number up to which it has
// abandoned the missing messages. It still asks its neighbors for them. But it does not keep
// readers waiting for a switched-off machine that might have them.

// abandonment records up to where the peer has stopped waiting for one origin's missing messages.
type abandonment struct {
	highest uint64 // highest is the last message that was deleted here, or that the peer has given up.
	// upto is the number that is saved. It stays below any hole for which the peer still waits: if
	// 21 to 30 are awaited and highest is 50, upto is 20.
	upto uint64
}

// Abandon records that the peer has stopped waiting for the missing range of o that ends at seq.
func (g *Log) Abandon(o *Origin, seq uint64) {
	if o.abandon(seq) {
		g.evidence.Evicted()
	}
}

// IsAbandoned reports whether the peer has deleted or given up the messages in hole h of o, in this
// run or an earlier one. Readers then do not wait for a switched-off machine that might have them.
// Messages that a damaged disk has lost never count as abandoned.
func (o *Origin) IsAbandoned(h *Hole) bool { return h.High <= o.abandoned.upto && !h.Damage }

// abandon records that the peer no longer waits for the missing range of o that ends at seq. It
// reports whether the number that is saved to disk has changed.
func (o *Origin) abandon(seq uint64) (changed bool) {
	a := &o.abandoned
	a.highest = max(a.highest, seq)
	if a.upto == a.highest {
		return false
	}
	upto := a.highest
	for h := range o.Awaited {
		if h.High > a.upto && h.High != seq {
			upto = min(upto, h.Low)
			break
		}
	}
	changed = upto > a.upto
	a.upto = max(a.upto, upto)
	return changed
}

// reviewAbandoned is called after backfill has brought message seq. Some machine evidently still
// has messages of that age, so the missing ones just below seq no longer count as abandoned. It
// reports whether the number to save has changed.
func (o *Origin) reviewAbandoned(seq uint64) (changed bool) {
	if rest := o.Hole(seq - 1); rest.High > 0 && rest.Low < o.abandoned.upto {
		o.abandoned.upto = rest.Low
		return true
	}
	return o.abandon(0)
}

// restoreAbandoned is called at startup with the sequence number up to which the previous run had
// stopped waiting for missing messages. It marks the holes up to that number as given up, so that
// they are not counted as lost a second time.
func (o *Origin) restoreAbandoned(upto uint64) {
	upto = min(upto, o.Upto)
	o.abandoned.upto = upto
	o.abandon(upto)
	for h := range o.Awaited {
		h.GivenUp = o.IsAbandoned(h)
	}
}
