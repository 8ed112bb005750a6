package plumtree

import "hearsay/peer/wire"

// A catch-up is the span that tells how we got what a new link's far side had and we lacked. It decides nothing.

// beginCatchUp is called when the far side of l has told its marks.
func (s *shared) beginCatchUp(l *link) {
	l.catchUp = Event{Kind: CaughtUp, Start: s.when(s.now), Conn: l.conn}
	for _, o := range s.origins {
		after := l.after(o)
		l.catchUp.Asked += max(l.view(o).has, after) - after
	}
}

// countCatchUp notes a message that has raised our mark. If it is the first of its origin, those before it are history.
func countCatchUp(a *arrival, first bool) {
	c := &a.link.catchUp
	if a.old {
		return
	}
	if first {
		c.Asked -= min(c.Asked, a.Seq-1)
	}
	if !a.unannounced && c.Got < c.Asked {
		c.Got++
	}
}

// endCatchUps is called when we lack nothing that a neighbor has.
func (s *shared) endCatchUps() {
	for _, l := range s.links {
		c := l.catchUp
		if c.Asked == 0 {
			continue
		}
		c.End = s.when(s.now)
		c.Context = wire.NewContext(s.spans, false)
		c.Context.Sampled = s.cfg.Sample != nil && s.cfg.Sample(wire.Context{}, c.Context.Trace)
		s.out.Events = append(s.out.Events, c)
		l.catchUp = Event{}
	}
}
