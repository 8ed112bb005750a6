// Package dating orders the connections of a client, and its retained writes. It is pure.
//
// A retained write gets the version of any kept value, so between two clients the later one wins. It also names its [Writer].
// A write that a peer handles late, after its client has moved on, is dropped if the peer knows of a later one ([Writer.Stale]).
// Otherwise it wins at first, and a peer that sees both sets the later one again ([Displaced]).
package dating

import (
	"time"
)

// Clock numbers connections, in microseconds. It is a hybrid clock: it runs with the fastest wall clock that it has heard of, so
// a peer whose own is behind still gives a later connection the higher number. The zero value is ready.
type Clock struct {
	reading uint64
	at      time.Time
}

func (c *Clock) read(now time.Time) uint64 {
	if c.reading == 0 {
		return 0
	}
	return c.reading + uint64(max(now.Sub(c.at).Microseconds(), 0))
}

// Observe takes what a wall clock, or another Clock, read so long ago.
func (c *Clock) Observe(now time.Time, reading uint64, age time.Duration) {
	reading += uint64(max(age.Microseconds(), 0))
	if reading > c.read(now) {
		*c = Clock{reading, now}
	}
}

// Next returns a number above all that it has returned or observed.
func (c *Clock) Next(now time.Time) uint64 {
	*c = Clock{c.read(now) + 1, now}
	return c.reading
}
