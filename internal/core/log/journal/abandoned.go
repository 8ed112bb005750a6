package journal

// After a restart, each range of numbers that the data folder lacks becomes a hole. The files do not
// show whether its messages have yet to arrive, or whether a retention has deleted them. So the peer
// saves, for each origin, the number up to which it has abandoned all that it lacks. It still asks
// its neighbors for such messages, but waits for no absent machine.

// abandonment is what the peer has abandoned of one origin.
type abandonment struct {
	highest uint64 // highest is the last message that was deleted here, or that the peer has given up.
	upto    uint64 // upto is like highest, but stays below the holes that the peer still waits for.
}

// Abandon records that the peer has stopped waiting for the missing range of o that ends at seq.
func (g *Log) Abandon(o *Origin, seq uint64) {
	if o.abandon(seq) {
		g.evidence.Evicted()
	}
}

// IsAbandoned reports whether h is a hole of o for which no absent machine is awaited.
func IsAbandoned(o *Origin, h *Hole) bool { return h.High <= o.abandoned.upto && !h.Damage }

// abandon implements Abandon, and reports whether the number to save has changed.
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

// reviewAbandoned is called after message seq has entered a hole. Some machine has had that message, so
// the rest of the hole is worth a wait. It reports whether the number to save has changed.
func (o *Origin) reviewAbandoned(seq uint64) (changed bool) {
	if rest := o.Hole(seq - 1); rest.High > 0 && rest.Low < o.abandoned.upto {
		o.abandoned.upto = rest.Low
		return true
	}
	return o.abandon(0)
}

// restoreAbandoned applies the saved number to the holes of a restored origin.
func (o *Origin) restoreAbandoned(upto uint64) {
	upto = min(upto, o.Upto)
	o.abandoned.upto = upto
	o.abandon(upto)
	for h := range o.Awaited {
		h.GivenUp = IsAbandoned(o, h)
	}
}
