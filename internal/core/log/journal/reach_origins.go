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
// the current rate of new publishers. It uses the same margins as [Log.Reach].
func (g *Log) OriginReach(now time.Time) time.Duration {
	return g.store.origins.reach(g.Instant(now), g.clock.retain)
}

// OriginBrink is like [Log.Brink], for the table of origins. An origin whose last message is no
// newer than the result is close to eviction: newer ones fill seven eighths of the unreserved entries.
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
	// The reserved entries outlast their turn, so a new publisher has only the others.
	return time.Duration(lasts * float64(room-reserved) / float64(room))
}
