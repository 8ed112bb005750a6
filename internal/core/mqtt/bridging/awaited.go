package bridging

import "time"

const (
	// awaitFor is the least time for which a request's replies may return. It is far longer than a
	// request lives, because a requester may wait for a command that has started in time.
	awaitFor = 10 * time.Minute
	// maxAwaited is the size of one generation of Awaited. A request is forgotten early only if at
	// least this many later ones have crossed, and its replies are then refused with a warning.
	maxAwaited = 4096
)

// Awaited remembers the reply topics of the requests that one end of a bridge has sent, so that it
// accepts their replies and no others. The zero value is empty.
type Awaited struct {
	recent, older map[string]bool
	since         time.Time // when recent began
}

// Add records that a request with this reply topic has been sent.
func (a *Awaited) Add(now time.Time, replyTo string) {
	a.advance(now)
	if len(a.recent) >= maxAwaited {
		a.rotate(now)
	}
	if a.recent == nil {
		a.recent = map[string]bool{}
	}
	a.recent[replyTo] = true
}

// Has reports whether a request with this reply topic was sent recently.
func (a *Awaited) Has(now time.Time, replyTo string) bool {
	a.advance(now)
	return a.recent[replyTo] || a.older[replyTo]
}

func (a *Awaited) advance(now time.Time) {
	switch age := now.Sub(a.since); {
	case age >= 2*awaitFor:
		*a = Awaited{since: now}
	case age >= awaitFor:
		a.rotate(a.since.Add(awaitFor))
	}
}

func (a *Awaited) rotate(at time.Time) { *a = Awaited{older: a.recent, since: at} }
