package bridging

import "time"

const (
	// minStrikes is in how many rounds a message must fail, with a later message passing in each, before it is set aside. One round
	// proves nothing, because the far end may have recovered in the middle of it. The number is a guess that the model test supports.
	minStrikes = 5
	// maxStrikes limits the number of strikes required when the remote broker fails at random. See strikesToConvict.
	maxStrikes = 25
	// distrustFor is how long more strikes are required after a message with strikes was acknowledged after all.
	distrustFor = time.Hour

	// firstPause is the pause after a failure. It doubles up to lastPause while nothing passes.
	firstPause = time.Second
	lastPause  = 8 * time.Second
	// maxRest limits the pause after a strike. If the remote broker accepts less than one message in this time, valid
	// messages may become dead letters.
	maxRest = time.Minute
)

// trial finds out whether the connection or one message causes a failure. A trial runs in rounds, with a pause before each.
// A round sends the pending messages one at a time as probes, oldest first, until one is acknowledged.
type trial struct {
	active bool
	began  time.Time

	round    int // numbers the rounds of all trials, from 1
	failures int // how many probes have failed in this round
	depth    int // how many probes a round may have. It begins at 1 and doubles, so a short outage keeps the order of messages

	pause      time.Duration // the last pause after a round in which nothing passed
	resumeAt   time.Time     // nothing is sent before this
	lastStrike time.Time     // zero before the first strike

	falseStrikes int       // the most strikes that a message had before it passed after all
	misledAt     time.Time // when a message with strikes last passed
}

// begin starts a trial, or extends its first pause for a further message that was in flight.
func (t *trial) begin(now time.Time) {
	t.active = true
	t.began = now
	t.depth = 1
	t.pause = firstPause
	t.resumeAt = now.Add(firstPause)
	t.lastStrike = time.Time{}
	t.beginRound()
}

func (t *trial) beginRound() {
	t.round++
	t.failures = 0
}

// roundIsOver reports whether the round has used all its probes. hasMore says whether the window has another message to
// probe with.
func (t *trial) roundIsOver(hasMore bool) bool {
	return t.failures >= t.depth || t.failures > 0 && !hasMore
}

func (t *trial) endRoundWithoutPass(now time.Time) {
	if t.failures == t.depth {
		t.depth *= 2
	}
	t.pause = min(2*t.pause, lastPause)
	t.resumeAt = now.Add(t.pause)
	t.beginRound()
}

// endRoundWithPass ends a round in which a probe was acknowledged. It pauses for longer than the time between the last two
// strikes. If a rate limit is the cause, that limit allowed a message within this time, so it will now allow the oldest
// message. With a fixed pause, each round could spend the allowance on a later message.
func (t *trial) endRoundWithPass(now time.Time) {
	rest := firstPause
	if !t.lastStrike.IsZero() {
		rest = min(rest+now.Sub(t.lastStrike), maxRest)
	}
	t.resumeAt = now.Add(rest)
	t.lastStrike = now
	t.beginRound()
}

// noteFalseStrikes records how many strikes a message had when it was finally acknowledged.
func (t *trial) noteFalseStrikes(now time.Time, strikes int) {
	if strikes > 0 {
		t.falseStrikes = max(t.recentFalseStrikes(now), strikes)
		t.misledAt = now
	}
}

func (t *trial) recentFalseStrikes(now time.Time) int {
	if now.Sub(t.misledAt) >= distrustFor {
		return 0
	}
	return t.falseStrikes
}

// strikesToConvict returns how many strikes make the bridge give up on a message. The number rises if recent strikes proved
// false. With a fixed number, a broker that fails half of all messages at random would make the bridge give up on one in a
// few dozen.
func (t *trial) strikesToConvict(now time.Time) int {
	return min(minStrikes+2*t.recentFalseStrikes(now), maxStrikes)
}
