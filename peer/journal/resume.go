package journal

import "time"

// Resume returns a Reader that goes on from a position. The caller keeps the position up to date with Advance and Apply.
func (g *Log) Resume(now time.Time, p *Position, own bool) Reader {
	g.Advance(now)
	p.kept = g.retain
	p.room = g.positionRoom
	p.resumed = true
	p.resumedAt = now
	p.jumped = 0
	for i, m := range p.marks {
		if m.Seq == All && !m.Published.Before(p.Made) { // an earlier run of the reader, which may have spoken until now
			p.marks[i].Published = now
		}
	}
	r := Reader{Own: own, loss: g.evidence.Resume(p.fields()), started: g.started, tracked: true}
	g.prepare(&r)
	r.export()
	return r
}

// prepare brings r up to date with what the mesh knows. It reports whether r may read.
func (g *Log) prepare(r *Reader) bool {
	r.loss.Since = r.Since // its owner may have set it
	jumped := r.loss.Move().Jumped
	if !r.loss.Update(&g.evidence, g.view(), r.view()) {
		return false
	}
	r.Since = r.loss.Since
	r.changed = r.changed || r.loss.Move().Jumped != jumped
	if r.loss.FromPast && r.lookedAt != g.settled {
		r.lookedAt = g.settled
		r.behind = r.behind || g.expectsHistory(r)
	}
	if r.tracked {
		g.followClock(r)
		r.changed = r.changed || r.outlasted != g.evidence.Outlasted()
		r.outlasted = g.evidence.Outlasted()
	}
	return true
}
