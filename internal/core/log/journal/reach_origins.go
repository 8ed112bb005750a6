package journal

import (
	"slices"
	"time"

	"hearsay/internal/core/log/timing"
)

// OriginLimit returns the size of the caller's table of origins, and how many entries are reserved.
// A full table evicts the oldest origin that has no reserved entry.
type OriginLimit func() (room, reserved int)

// LimitOrigins makes [Log.Reach] account for the size of the table of origins.
func (g *Log) LimitOrigins(limit OriginLimit) { g.store.origins.limit = limit }

// OriginsMet returns a counter that grows with each origin that is added to the log.
func (g *Log) OriginsMet() uint32 { return g.store.origins.met }

// OriginReach estimates how long the table of origins keeps a publisher after its last message, at
// the current rate of new publishers. For example, a table of 10,000 lasts about a day at 10,000
// new publishers a day, even if the retention time is a week. Like [Log.Reach], it returns the full
// retention time while the table is less than three quarters full.
func (g *Log) OriginReach(now time.Time) time.Duration {
	return g.store.origins.reach(g.Instant(now), g.clock.retain)
}

// OriginBrink returns the time up to which publishers are close to eviction from the table of
// origins. The publishers with a newer last message fill seven eighths of the entries that are not
// reserved. If the table is not that full, the result is far in the past.
func (g *Log) OriginBrink() time.Duration {
	t := &g.store.origins
	if t.limit == nil {
		return timing.LongAgo
	}
	room, reserved := t.limit()
	if len(t.byPublisher) <= room-room/8 {
		return timing.LongAgo
	}
	dates := make([]time.Duration, 0, len(t.byPublisher))
	for o := range t.all {
		dates = append(dates, o.Published)
	}
	slices.Sort(dates)
	newer := (room - reserved) * 7 / 8
	return dates[len(dates)-1-newer]
}

func (t *originTable) reach(present, retain time.Duration) time.Duration {
	if t.limit == nil {
		return retain
	}
	room, reserved := t.limit()
	nearlyFull := room - room/4
	if len(t.byPublisher) < nearlyFull {
		return retain
	}
	ages := make([]time.Duration, 0, len(t.byPublisher))
	for o := range t.all {
		if age := present - o.Published; o.Upto > 0 && age <= retain {
			ages = append(ages, max(age, 0))
		}
	}
	if len(ages) < nearlyFull {
		return retain
	}
	slices.Sort(ages)
	// As for bytes, a few old publishers must not hide an increase in the rate.
	byAll := float64(ages[len(ages)-1]) * float64(room) / float64(len(ages))
	byNewerHalf := 2 * float64(ages[room/2])
	lasts := min(byAll, byNewerHalf)
	if time.Duration(lasts) >= retain-retain/8 {
		return retain
	}
	// Reserved entries are not evicted in order of age, so new publishers share only the others.
	return time.Duration(lasts * float64(room-reserved) / float64(room))
}
