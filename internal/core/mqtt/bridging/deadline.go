package bridging

import "time"

const (
	// answerWithin is how long a foreign broker may take to answer a request that it has received. With a PINGREQ every ten seconds,
	// a missing answer is noticed after 20 to 30 seconds.
	answerWithin = 15 * time.Second
	// peerAnswerWithin replaces answerWithin if the remote broker is a hearsay peer.
	// Such a peer may wait up to a minute for a message to be replicated before it sends PUBACK.
	peerAnswerWithin = time.Minute + answerWithin
)

// answerTimer decides when a request to the remote broker has timed out.
// Its clock starts only when the broker answers a PINGREQ that was sent after the request.
// Packets arrive in order, so that answer proves that the broker has received the request.
// The time that large messages spend on a slow network therefore does not count.
// If pings get no answer at all, the keep-alive ends the connection instead.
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
