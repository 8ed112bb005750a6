package journal

import (
	"time"

	"hearsay/peer/internal/values"
)

// This file tells the table what the log still carries, so that it finds the values that are due for a copy. Only
// neighbors of earlier releases need those.

// Horizon says which values are due for a copy.
type Horizon struct {
	Age   time.Duration // those that were last carried so long ago, or longer
	Bytes int           // those that were followed by so many bytes of the log
}

// Due is a list of values that were due for a copy when it was made.
type Due struct {
	due values.Due
}

// Len is how many values are left, at most.
func (d *Due) Len() int { return d.due.Len() }

// oldestCarried is a time since which every value was carried. It reports false if there are no values.
func (k *keptValues) oldestCarried() (time.Time, bool) {
	oldest, some := k.table.OldestCarried()
	if !some {
		return time.Time{}, false
	}
	return k.clock.started.Add(min(oldest, k.clock.now())), true
}

// due lists the values that are due for a copy, by what a store still has.
func (k *keptValues) due(h Horizon, s *store) Due {
	byBytes := s.memory.followedBy(h.Bytes)
	if s.files != nil {
		byBytes = max(byBytes, s.files.instant(s.files.catalog.FilledSince(int64(h.Bytes)))-1)
	}
	now := k.clock.now()
	return Due{k.table.Due(now, values.Horizon{ByAge: now - h.Age, ByBytes: byBytes, Bytes: h.Bytes, Serves: s.origins.serves})}
}
