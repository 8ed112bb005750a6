package rounds

import "time"

// Level reports whether the table has all values that each neighbor's had at a time. It has the others asked for a round, so the
// caller asks again. An equal digest is no proof, since it may be old.
func (r *Rounds) Level(asOf time.Duration) bool {
	level := true
	for _, l := range r.links {
		if !l.capable || l.visitor || l.levelAsOf >= asOf {
			continue
		}
		level = false
		if !l.ask.open && !l.ask.answered {
			l.ask.demanded = true
		}
	}
	return level
}
