package plumtree

import "hearsay/internal/core/wire"

// A catch-up is a trace span that records how we fetched missing messages from a new neighbor. It
// does not affect the protocol.

// catchUp is a catch-up in progress. The zero value means that there is none.
type catchUp struct {
	start      instant
	asked, got uint64 // The numbers of messages that we expect and have received.
}

// beginCatchUp starts the catch-up span of l. It is called when the neighbor has sent its initial
// marks.
func (s *shared) beginCatchUp(l *link) {
	l.catchUp = catchUp{start: s.now}
	for _, o := range s.origins {
		after := l.after(o)
		l.catchUp.asked += max(l.view(o).has, after) - after
	}
}

// countCatchUp adds a newly accepted message to the catch-up span of its link. first is true for
// our first message of its origin. The origin's earlier messages are then left to backfill, so the
// span stops expecting them.
func countCatchUp(a *arrival, first bool) {
	c := &a.link.catchUp
	if a.old {
		return
	}
	if first {
		c.asked -= min(c.asked, a.Seq-1)
	}
	if !a.unannounced && c.got < c.asked {
		c.got++
	}
}

// endCatchUps ends all catch-up spans. It is called when we have every message that the neighbors
// offer.
func (s *shared) endCatchUps() {
	for _, l := range s.links {
		if l.catchUp.asked == 0 {
			continue
		}
		c := Event{Kind: CaughtUp, Start: s.when(l.catchUp.start), End: s.when(s.now), Conn: l.conn}
		c.Asked = l.catchUp.asked
		c.Got = l.catchUp.got
		c.Context = wire.NewContext(s.spans, false)
		c.Context.Sampled = s.cfg.Sample != nil && s.cfg.Sample(wire.Context{}, c.Context.Trace)
		s.out.Events = append(s.out.Events, c)
		l.catchUp = catchUp{}
	}
}
