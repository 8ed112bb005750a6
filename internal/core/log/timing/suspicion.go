package timing

import (
	"cmp"
	"slices"
	"time"
)

// Suspicion describes a message whose timestamp may be too early. A reader that started between From and Until may skip the
// message, because it wrongly seems older than the reader's start.
type Suspicion struct {
	From, Until time.Duration
	Arrived     time.Duration // when the message arrived; a reader that has caught up since then was already warned
	Redated     bool          // this peer moved the timestamp forward, so readers that started here do get the message
}

// covers reports whether s includes other, within a tolerance.
func (s Suspicion) covers(other Suspicion) bool {
	return s.From <= other.From+ClockTolerance && other.Until <= s.Until+DateError && other.Arrived <= s.Arrived+LateAfter
}

func (s Suspicion) union(other Suspicion) Suspicion {
	return Suspicion{min(s.From, other.From), max(s.Until, other.Until), max(s.Arrived, other.Arrived), s.Redated && other.Redated}
}

// Suspicions is the table of all suspicions that a peer knows of.
type Suspicions struct {
	list []Suspicion // sorted by Suspicion.Arrived
	// pending merges the entries that this peer has created since the last call of TakePending. Sending them as one note
	// keeps the traffic low during a long catch-up.
	pending *Suspicion
}

// All returns the suspicions in the order of their arrival, without the pending one. The caller must not change the list.
func (all *Suspicions) All() []Suspicion { return all.list }

// Add adds s, and reports whether s contained new information, and whether the two oldest entries were merged at the limit.
func (all *Suspicions) Add(s Suspicion, limit int) (isNews, merged bool) {
	if slices.ContainsFunc(all.list, func(known Suspicion) bool { return known.covers(s) }) {
		return false, false
	}
	all.list = append(all.list, s)
	slices.SortStableFunc(all.list, func(a, b Suspicion) int { return cmp.Compare(a.Arrived, b.Arrived) })
	merged = len(all.list) > limit
	if merged {
		all.list[1] = all.list[1].union(all.list[0])
		all.list = slices.Delete(all.list, 0, 1)
	}
	return true, merged
}

// AddPending merges s into the pending suspicion.
func (all *Suspicions) AddPending(s Suspicion) {
	if all.pending != nil {
		s = s.union(*all.pending)
	}
	all.pending = &s
}

// TakePending removes the pending suspicion and returns it, if there is one.
func (all *Suspicions) TakePending() (s Suspicion, ok bool) {
	if all.pending == nil {
		return Suspicion{}, false
	}
	s = *all.pending
	all.pending = nil
	return s, true
}
