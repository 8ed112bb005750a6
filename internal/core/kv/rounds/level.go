package rounds

import "time"

// Level reports whether the table has every value that each neighbor had at the time asOf. If not, Level schedules an
// anti-entropy round with each neighbor that it has not synced with since then, and the caller should call again later. Equal
// digests are no proof, because the neighbor's last reported digest may be out of date.
func (r *Rounds) Level(asOf time.Duration) bool {
	level := true
	for _, l := range r.links {
		if !l.capable || l.visitor || l.syncedAsOf >= asOf {
			continue
		}
		level = false
		if !l.ask.open {
			l.ask.demanded = true
		}
	}
	return level
}
