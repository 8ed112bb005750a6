package overlay

import (
	"maps"
	"time"

	"hearsay/internal/core/wire"
)

// Slots is our load.
func (o *Overlay) Slots() wire.Slots {
	if o.cfg.SendOnly {
		return wire.Slots{}
	}
	return wire.Slots{Out: o.out, Links: o.cfg.Links, In: o.in, Serve: o.cfg.Serve}
}

func (o *Overlay) degree() int { return o.in + o.out }

// Stats is a copy of what a peer has counted since it started.
type Stats struct {
	Slots wire.Slots

	Refused      map[wire.Reason]uint64 // handshakes that we refused or referred, and connections that ended without HELLO
	Turned       map[wire.Reason]uint64 // dials of ours that were refused, referred or failed
	ClosedOurs   map[wire.Reason]uint64 // links that we ended
	ClosedTheirs map[wire.Reason]uint64 // links that the neighbor ended, or that broke
	Limits       map[string]uint64      // how often each limit was reached

	Healed     uint64        // losses made good
	HealedLast time.Duration // how long the last one took
}

// counts are the counters. Reasons and limits are closed sets, so the maps cannot grow from outside.
type counts struct {
	refused, turned, ours, theirs map[wire.Reason]uint64
	limits                        map[string]uint64
	outdated                      uint64
}

func newCounts() counts {
	return counts{map[wire.Reason]uint64{}, map[wire.Reason]uint64{}, map[wire.Reason]uint64{}, map[wire.Reason]uint64{}, map[string]uint64{}, 0}
}

func (n *counts) limit(what string) { n.limits[what]++ }

// closed counts the end of a link, or of a sender's connection.
func (n *counts) closed(e ending) {
	if e.ours {
		n.ours[e.reason]++
	} else {
		n.theirs[e.reason]++
	}
}

// Stats returns a copy of the counters.
func (o *Overlay) Stats() Stats {
	return Stats{
		Slots:   o.Slots(),
		Refused: maps.Clone(o.counts.refused), Turned: maps.Clone(o.counts.turned),
		ClosedOurs: maps.Clone(o.counts.ours), ClosedTheirs: maps.Clone(o.counts.theirs),
		Limits: maps.Clone(o.counts.limits),
		Healed: o.heal.count, HealedLast: o.heal.last,
	}
}
