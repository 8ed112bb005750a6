package bridging

import "time"

const (
	// answerWithin is how long a foreign broker may take to answer a request that it has received. With a PINGREQ every ten seconds,
	// a missing answer is noticed after 20 to 30 seconds.
	answerWithin = 15 * time.Second
	// peerAnswerWithin replaces answerWithin if the far end is a hearsay peer, which may wait a minute for a message to be
	// replicated.
	peerAnswerWithin = time.Minute + answerWithin
)

// answerTimer is the deadline of a request. It is measured with pings, which travel in order with all other packets. So the time
// that a slow line takes to carry large messages, in either direction, does not count. If pings get no answer, the keep-alive ends
// the connection.
type answerTimer struct {
	startedAt  time.Time
	receivedBy time.Time // when a PINGRESP showed that the far end has the request; zero before that
}

func (t *answerTimer) start(now time.Time) { *t = answerTimer{startedAt: now} }

// expired handles a PINGRESP whose PINGREQ was sent at pingedAt. It reports whether the request has missed its deadline.
func (t *answerTimer) expired(now, pingedAt time.Time, far FarEnd) bool {
	if t.receivedBy.IsZero() {
		if pingedAt.After(t.startedAt) {
			t.receivedBy = now
		}
		return false
	}
	limit := answerWithin
	if far.Hearsay {
		limit = peerAnswerWithin
	}
	return pingedAt.Sub(t.receivedBy) >= limit
}
