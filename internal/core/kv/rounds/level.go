package rounds

import "time"

// Level reports whether the table has every value that each neighbor had at the time asOf. If not, it requests a round from the
// neighbors in question, and the caller should call again later. An equal digest is not enough, because it may be out of date.
func (r *Rounds) Level(asOf time.Duration) bool {
	level := true
	for _, l := range r.links {
		if !l.capable || l.visitor || l.syncedAsOf >= asOf {
			continue
		}
		level = false
		if !l.ask.open && !l.ask.answered {
			l.ask.demanded = true
		}
	}
	return level
}
