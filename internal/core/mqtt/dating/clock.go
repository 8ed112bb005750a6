// Package dating orders the connections of a client, and its retained writes. It is pure.
//
// A retained write gets a version like any other kept value, so between two clients the later write wins. The write also
// names its [Writer].
//
// A peer may handle a write late, after the client has written again elsewhere. The peer drops that write if it knows of the
// later one ([Writer.Stale]). Otherwise the stale write wins at first, and a peer that sees both restores the later one
// ([Displaced]).
package dating

import (
	"time"
)

// Clock is a hybrid logical clock that numbers connections, in microseconds. It follows the most advanced wall clock that it
// has observed. So a peer with a slow wall clock still gives a later connection the higher number. The zero value is ready
// to use.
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

// Observe advances the clock to a reading of a wall clock or of another Clock. age is how long ago the reading was taken.
func (c *Clock) Observe(now time.Time, reading uint64, age time.Duration) {
	reading += uint64(max(age.Microseconds(), 0))
	if reading > c.read(now) {
		*c = Clock{reading, now}
	}
}

// Next returns a number higher than any that the clock has returned or observed.
func (c *Clock) Next(now time.Time) uint64 {
	*c = Clock{c.read(now) + 1, now}
	return c.reading
}
