package doctor

import (
	"slices"
	"time"

	"hearsay/peer/wire"
)

const (
	// evictionsWarned is how many evictions must repeat within evictionsWithin, spread over at least evictionsLast. Peers that
	// start together displace each other too, but come to rest within seconds.
	evictionsWarned = 4
	evictionsWithin = 2 * time.Minute
	evictionsLast   = 10 * time.Second
	// maxEvictions is how many are remembered. One more takes the place of the oldest.
	maxEvictions = 256
)

// Evictions notices peers that take each other's slot in turn. The zero value has seen none.
//
// An eviction is the end of a link that made room for another peer. It repeats if a link to the same process ended so before.
type Evictions struct {
	// Repeated counts the evictions that repeat.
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

// Evicted notes a link that ended for the reason room. With out, this peer had dialled it.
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

// Explain returns the finding, while evictions repeat.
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
