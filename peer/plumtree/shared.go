package plumtree

import (
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"hearsay/peer/journal"
	"hearsay/peer/planted"
	"hearsay/peer/wire"
)

// instant is a time as the core keeps it: since this peer started. What is older is negative.
type instant = time.Duration

const (
	never   instant = math.MaxInt64 // later than any time
	unknown instant = -never / 2    // long ago
)

// maxWait is how long a message is awaited that no neighbor has, if it does not expire before. Its last holder may only be
// cut off, but readers wait for it meanwhile. It is the default retention: an honest guess.
const maxWait = 10 * time.Minute

// shared is what the five machines have in common: facts about this peer and its neighbors, and no timer.
type shared struct {
	cfg   Config
	rng   *rand.Rand
	spans *rand.Rand // names spans; apart from rng, so that whether they are recorded decides nothing
	now   instant

	log     journal.Log
	origins []*origin // in the order in which we met them, since that of a map must not reach the wire
	self    *origin   // of what is published here
	links   []*link   // in the order in which they came up

	stats Stats
	out   Effects // since the last call of Tree.Effects
}

// at converts a time; when converts it back.
func (s *shared) at(x time.Time) instant   { return x.Sub(s.cfg.Started) }
func (s *shared) when(x instant) time.Time { return s.cfg.Started.Add(x) }

// jitter draws a time between 0 and d.
func (s *shared) jitter(d instant) instant { return instant(s.rng.Int64N(int64(d) + 1)) }

// expired reports whether a message is older than the retention window.
func (s *shared) expired(published instant) bool { return s.now-published > s.cfg.Retain }

// outwaited reports whether a wait for missing messages has lasted too long. It began at the given time.
func (s *shared) outwaited(since instant) bool {
	return s.now-since > maxWait && !planted.On(planted.WaitWithoutLimit)
}

// link finds a link. It returns nil if the link is not up.
func (s *shared) link(conn wire.Conn) *link {
	for _, l := range s.links {
		if l.conn == conn {
			return l
		}
	}
	return nil
}

// nextLink returns the first link after the given one of which f is true, going round once; or nil.
func (s *shared) nextLink(after *link, f func(*link) bool) *link {
	last := slices.Index(s.links, after)
	for i := range s.links {
		l := s.links[(last+1+i)%len(s.links)]
		if f(l) {
			return l
		}
	}
	return nil
}

// anyView reports whether f is true of what some neighbor has of o.
func (s *shared) anyView(o *origin, f func(*view) bool) bool {
	return slices.ContainsFunc(s.links, func(l *link) bool { return f(l.view(o)) })
}

// lose counts n messages up to seq as lost.
func (s *shared) lose(o *origin, n, seq uint64) {
	if n == 0 {
		return
	}
	o.Lost = max(o.Lost, seq)
	s.stats.Lost = min(s.stats.Lost+n, wire.MaxSeq)
	now := s.when(s.now)
	s.out.Events = append(s.out.Events, Event{Kind: Lost, Start: now, End: now, Origin: o.ID, From: seq - n + 1, Seq: seq})
}
