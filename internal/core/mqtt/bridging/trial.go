package bridging

import "time"

const (
	// minStrikes is how many strikes a message needs before the bridge gives up on it.
	// A message gets a strike when it fails and the broker then acknowledges a later message.
	// One strike proves nothing, because the broker may have recovered between the two messages.
	// The number is a guess that the model test supports.
	minStrikes = 5
	// maxStrikes is the upper limit of strikesToConvict.
	// That function allows a message more retries if the remote broker seems to fail at random.
	maxStrikes = 25
	// distrustFor is how long strikesToConvict stays raised after a false alarm.
	// In a false alarm, a message seemed to be at fault, but the broker accepted it on a later retry.
	distrustFor = time.Hour

	// firstPause is how long the bridge waits before it retries after a failure.
	// The pause doubles up to lastPause while the broker acknowledges no message.
	firstPause = time.Second
	lastPause  = 8 * time.Second
	// maxRest limits the backoff between two rounds of retries, which lets a broker's rate limit recover.
	// If the broker allows less than one message per maxRest, the bridge may give up on valid messages.
	maxRest = time.Minute
)

// trial finds out whether the connection or one message causes a failure. A trial runs in rounds, with a pause before each.
// A round sends the pending messages one at a time as probes, oldest first, until one is acknowledged.
type trial struct {
	active bool
	began  time.Time

	round    int // the number of the current round; it starts at 1 and continues across trials
	failures int // how many probes have failed in this round

	// depth is how many different messages a round may try. It starts at 1 and doubles.
	// So after a short outage only the oldest message is retried, and the messages stay in order.
	depth int

	pause      time.Duration // the current backoff, for rounds in which the broker acknowledges nothing
	resumeAt   time.Time     // no message is sent before this time
	lastStrike time.Time     // when a message last failed while a later one was acknowledged; zero if none has

	falseStrikes int       // the most strikes against any message that the broker later acknowledged
	misledAt     time.Time // when the broker last acknowledged a message that had strikes
}

// begin starts a trial after a send has failed.
// If further messages in flight fail too, each calls begin again, which restarts the first pause.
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

// roundIsOver reports whether this round of retries has tried as many messages as it may, or has none left to try.
// hasMore says whether the window has a message that this round has not tried.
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

// endRoundWithPass ends a round of retries in which older messages failed and a later one was acknowledged.
// A rate limit can cause that: the oldest message arrives just too early, and the next one gets the quota.
// A fixed pause could repeat this in every round.
// So the pause is longer than the time between the last two such rounds, which was enough for the broker to allow a message.
func (t *trial) endRoundWithPass(now time.Time) {
	rest := firstPause
	if !t.lastStrike.IsZero() {
		rest = min(rest+now.Sub(t.lastStrike), maxRest)
	}
	t.resumeAt = now.Add(rest)
	t.lastStrike = now
	t.beginRound()
}

// noteFalseStrikes records that the broker has acknowledged a message that had the given number of strikes.
// The message was valid, so those strikes were false alarms.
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

// strikesToConvict returns how many strikes make the bridge give up on a message.
// A message gets a strike when it fails and a later message succeeds.
// That also happens by chance: if a broker fails half of all messages at random, one in a few dozen would reach minStrikes.
// So the number rises after a message with strikes was acknowledged after all.
func (t *trial) strikesToConvict(now time.Time) int {
	return min(minStrikes+2*t.recentFalseStrikes(now), maxStrikes)
}
