package journal

import (
	"time"

	"hearsay/internal/core/kv/values"
)

// This file finds the values that must be republished as copies, because their last message will
// soon be evicted from the log. Only neighbors that run earlier releases need those copies.

// Horizon defines when a value must be republished, because its last message will soon leave the
// log. Either condition is enough.
type Horizon struct {
	Age   time.Duration // the value's last message is at least this old
	Bytes int           // this many bytes were added to the log after the value's last message
}

// Due lists the values that needed republishing when the list was made.
type Due struct {
	due values.Due
}

// Len returns an upper bound on the number of values left in the list.
func (d *Due) Len() int { return d.due.Len() }

// oldestCarried implements [Log.OldestCarried].
func (k *keptValues) oldestCarried() (time.Time, bool) {
	oldest, some := k.table.OldestCarried()
	if !some {
		return time.Time{}, false
	}
	return k.clock.started.Add(min(oldest, k.clock.now())), true
}

// due implements [Log.DueValues].
func (k *keptValues) due(h Horizon, s *store) Due {
	byBytes := s.memory.followedBy(h.Bytes)
	if s.files != nil {
		byBytes = max(byBytes, s.files.instant(s.files.catalog.FilledSince(int64(h.Bytes)))-1)
	}
	now := k.clock.now()
	return Due{k.table.Due(now, values.Horizon{ByAge: now - h.Age, ByBytes: byBytes, Bytes: h.Bytes, Serves: s.origins.serves})}
}
