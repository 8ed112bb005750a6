package journal

import (
	"time"

	"hearsay/peer/internal/loss"
)

// Reach says how far back the log goes, and how far it will.
type Reach struct {
	Oldest   time.Duration // the age of its oldest message; 0 if it has none
	Expected time.Duration // for how long it holds a message: the retention, or less if the traffic fills it sooner
}

// Reach looks at every chunk. A log that is less than three quarters full expects the whole retention: the rate of a short burst
// says little, and the last quarter leaves time to warn. So does one that falls short by less than an eighth, since whole chunks
// are evicted.
func (g *Log) Reach(now time.Time) Reach {
	present := now.Sub(g.started)
	oldest := min(present, g.oldestInMemory())
	for o := range g.all {
		if runs := o.stock.Runs; len(runs) > 0 {
			oldest = min(oldest, g.stored.instant(runs[0].Oldest))
		}
	}
	bytes, limit := g.Size()
	r := Reach{Oldest: present - oldest, Expected: g.retain}
	if bytes < limit-limit/4 {
		return r
	}
	// A few old messages must not hide that the traffic has grown, so the newer half counts by itself too.
	byAll := float64(r.Oldest) * float64(limit) / float64(bytes)
	halfway := g.followedBy(g.Limit / 2)
	if g.stored != nil {
		halfway = g.stored.instant(g.stored.catalog.Halfway)
	}
	byNewerHalf := 2 * float64(present-max(halfway, oldest))
	if lasts := time.Duration(max(min(byAll, byNewerHalf), 0)); lasts < g.retain-g.retain/8 {
		r.Expected = lasts
	}
	return r
}

func (g *Log) oldestInMemory() time.Duration {
	oldest := loss.Century
	for _, c := range g.chunks {
		oldest = min(oldest, c.entries[0].Published, c.entries[len(c.entries)-1].Published)
	}
	return oldest
}
