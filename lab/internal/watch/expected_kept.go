package watch

import (
	"slices"
	"time"

	"hearsay/internal/core/mesh"
	"hearsay/lab/internal/fleet"
)

// keeping says which peers still retain a message for peers that missed it, and until when.
type keeping struct {
	by    []int     // the peers that keep the message
	until time.Time // when the peers drop the message; zero if no peer keeps it
}

// keepers returns the peers that still retain a message. A peer retains it until the retention time ends or its log is full.
func (ex *expectations) keepers(msg *message) (k keeping) {
	until := msg.publishedAt.Add(ex.retention(msg))
	if !until.After(ex.env.now) {
		return k
	}
	heirs := ex.backfilledRuns(msg)
	for _, p := range ex.roster.all() {
		c := p.current()
		if c == nil || !p.Alive {
			continue
		}
		self := runRef{p.Number, c.number}
		ordinal := msg.ordinal
		if slices.Contains(heirs, self) || msg.saved && p.Number == msg.origin.number && self != msg.origin {
			ordinal = 1 // Treat it as the oldest entry in the peer's log, because messages from before a peer's start are evicted first.
		} else if self != msg.origin {
			h := msg.hopTo(self)
			if h == nil || !h.delivery() {
				continue
			}
			ordinal = h.ordinal
		}
		if msg.transient || ordinal == 0 || ordinal > p.status.evicted {
			k.by = append(k.by, p.Number)
		}
	}
	if len(k.by) > 0 {
		k.until = until
	}
	return k
}

// backfilledRuns returns the runs that began after a message was published and received it by backfill. Peers do not report
// backfill, so this is an estimate. A run counts if the logs had room for the message, and another run that had the message was
// reachable for one second after the start.
func (ex *expectations) backfilledRuns(msg *message) (list []runRef) {
	if msg.transient {
		return nil
	}
	type life struct {
		ref runRef
		*run
	}
	var had, later []life
	for _, p := range ex.roster.all() {
		for i := range p.runs {
			r := life{runRef{p.Number, p.runs[i].number}, &p.runs[i]}
			if h := msg.hopTo(r.ref); r.ref == msg.origin || h != nil && h.delivery() {
				had = append(had, r)
			} else if r.began.After(msg.publishedAt) {
				later = append(later, r)
			}
		}
	}
	slices.SortFunc(later, func(a, b life) int { return a.began.Compare(b.began) })
	for _, r := range later {
		until := r.began.Add(forwardTime)
		if ex.messages.bytesPublishedAfter(msg, until) < float64(ex.env.cfg.RetainBytes)/2 && slices.ContainsFunc(had, func(h life) bool {
			apart := func(n fleet.Network) bool { return n.Apart(h.ref.number, r.ref.number) }
			return (h.ended.IsZero() || h.ended.After(until)) && !ex.topology.networkHistory().during(r.began, until, apart)
		}) {
			had, list = append(had, r), append(list, r.ref)
		}
	}
	return list
}

// retention is how long peers keep a message for each other.
func (ex *expectations) retention(msg *message) time.Duration {
	if msg.transient {
		return mesh.TransientRetain
	}
	return ex.env.cfg.Retain
}
