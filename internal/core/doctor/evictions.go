package doctor

import (
	"slices"
	"time"

	"hearsay/internal/core/wire"
)

const (
	// A peer warns when evictionsWarned repeated evictions occur within evictionsWithin, and the first and the last are at
	// least evictionsLast apart. The second condition excludes peers that start together, which evict each other for only a
	// few seconds.
	evictionsWarned = 4
	evictionsWithin = 2 * time.Minute
	evictionsLast   = 10 * time.Second
	// maxEvictions is how many evictions are remembered. At the limit, the oldest is dropped.
	maxEvictions = 256
)

// Evictions detects peers that keep evicting each other from a link slot. The zero value is ready to use.
//
// An eviction is the closing of a link to make room for another peer. It counts as repeated if a link to the same process was
// recently evicted too.
type Evictions struct {
	// Repeated counts the repeated evictions.
	Repeated uint64

	recent []eviction // the oldest first
}

type eviction struct {
	peer     wire.ID
	name     string
	out      bool // this peer had dialled the link
	at       time.Time
	repeated bool
}

// Evicted records a link that was closed with the reason "room". out is true if this peer had dialled the link.
func (e *Evictions) Evicted(now time.Time, peer wire.ID, name string, out bool) {
	repeated := slices.ContainsFunc(e.recent, func(old eviction) bool { return old.peer == peer && now.Sub(old.at) < evictionsWithin })
	if repeated {
		e.Repeated++
	}
	if len(e.recent) == maxEvictions {
		e.recent = slices.Delete(e.recent, 0, 1)
	}
	e.recent = append(e.recent, eviction{peer, name, out, now, repeated})
}

// Explain returns a finding and true if evictions are currently repeating.
func (e *Evictions) Explain(now time.Time) (Finding, bool) {
	var repeats []eviction
	for _, old := range e.recent {
		if old.repeated && now.Sub(old.at) < evictionsWithin {
			repeats = append(repeats, old)
		}
	}
	if len(repeats) < evictionsWarned {
		return Finding{}, false
	}
	last := repeats[len(repeats)-1]
	if last.at.Sub(repeats[0].at) < evictionsLast {
		return Finding{}, false
	}
	what := "this peer is full, and has dropped " + last.name + " again to make room for another"
	where := "this peer"
	if last.out {
		what = last.name + " is full, and has dropped this peer again to make room for another"
		where = last.name
	}
	return problem(Evicting, "peers keep evicting each other, which delays their messages: %s", what).
		withRemedy("they probably cannot dial each other: switch off client isolation in the access point, or raise --serve at %s to the number of peers", where), true
}
