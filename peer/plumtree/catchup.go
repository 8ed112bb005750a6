package plumtree

import "hearsay/peer/wire"

// A catch-up is the span that tells how we got what a new link's far side had and we lacked. It decides nothing.

// catchUp is one that is under way, or empty.
type catchUp struct {
	start      instant
	asked, got uint64 // messages
}

// beginCatchUp is called when the far side of l has told its marks.
func (s *shared) beginCatchUp(l *link) {
	l.catchUp = catchUp{start: s.now}
	for _, o := range s.origins {
		after := l.after(o)
		l.catchUp.asked += max(l.view(o).has, after) - after
	}
}

// countCatchUp notes a message that has raised our mark. If it is the first of its origin, those before it are history.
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

// endCatchUps is called when we lack nothing that a neighbor has.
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
