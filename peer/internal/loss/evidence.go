package loss

import "time"

// Evidence is what a peer knows of the mesh's past besides the messages in its log. Its times count from the peer's start.
type Evidence struct {
	started    time.Time     // when the peer started, by its wall clock
	retain     time.Duration // how long the peer keeps messages
	now        time.Duration // the latest time that Advance was given
	informedAt time.Duration // when a neighbor first told its evidence; never if none has
	joined     bool          // the peer is part of a mesh; otherwise every position is taken at its word

	limits    limits            // of the tables below
	overflows map[string]uint64 // how often each limit was reached

	clocks    clocks       // by which positions are placed
	coverage  coverage     // how far back the evidence is complete
	absences  absences     // messages that exist and are not here
	watermark watermark    // stands for the absences that a limit has dropped
	forgotten lastNumbers  // how far the publishers had come that the log has forgotten
	late      lateArrivals // messages that came long after they were published
	disks     disks        // who has a data folder, and what this peer's last stop may have cost

	doubts     Doubts     // how much of the log's dates is guessed
	correction correction // by how much the guess of the last outage was too short
	suspicions suspicions // which resumed readers may have passed over a message for its date
	exposure   exposure   // when readers may have begun on this peer's side before it started

	news      []fact        // what the neighbors have yet to be told
	retell    bool          // the news did not fit, so the neighbors must be told everything
	retellAt  time.Duration // the earliest time for that
	reviewAt  time.Duration // when to look for absent messages, and to send the news
	syncAt    time.Duration // when the neighbors are next told the oldest clock
	revision  uint64        // grows whenever the saved record may have changed
	saveAgain uint64        // how often a record was asked for although nothing in it has changed

	readerWaited    bool          // some resumed reader has had to wait for evidence
	readerWaitsTill time.Duration // the last of those readers waits at least until then
}

// coverage is how far back the evidence is complete.
type coverage struct {
	since time.Duration // each message published since then is either to be had or known to be absent
	mixed bool          // a peer without notes has taken part, so a position's clock may have been lost on the way
}

// New returns the evidence of a peer that has just started, and that keeps messages for so long.
func New(started time.Time, retain time.Duration) Evidence {
	return Evidence{
		started:    started,
		retain:     retain,
		late:       lateArrivals{older: noLateArrival, hereAt: LongAgo},
		limits:     defaultLimits,
		watermark:  watermark{at: LongAgo, surprisedAt: LongAgo},
		informedAt: never,
		exposure:   exposure{until: LongAgo, endedAt: LongAgo},
		disks:      disks{disklessAt: LongAgo, lastSaved: LongAgo},
		reviewAt:   never,
		syncAt:     syncEvery,
	}
}

// Join says that the peer is part of a mesh, and begins the peer's own clock.
func (e *Evidence) Join(self uint64) {
	e.joined = true
	e.clocks.oldest = Clock{ID: self}
}

// Advance lets time pass.
func (e *Evidence) Advance(now time.Time) { e.now = max(e.now, e.instant(now)) }

// Now is the latest time that Advance was given.
func (e *Evidence) Now() time.Duration { return e.now }

// HasExpired reports whether a message is older than the retention.
func (e *Evidence) HasExpired(published time.Duration) bool { return e.now-published > e.retain }

func (e *Evidence) instant(t time.Time) time.Duration { return sinceStart(e.started, t) }

// Evicted says that messages have left the log.
func (e *Evidence) Evicted() { e.revision++ }

// Swept says that the log has looked for expired messages. Absent ones may have expired too.
func (e *Evidence) Swept() {
	e.revision++
	e.late.age(e.now - 2*e.retain)
	e.reviewIn(0)
}

// Review has News soon look for messages that were announced and have not come.
func (e *Evidence) Review() { e.reviewIn(newsDelay) }

func (e *Evidence) reviewIn(d time.Duration) { e.reviewAt = min(e.reviewAt, e.now+d) }

// Deadline is when News must be called next, and the readers must read. The zero time means never.
func (e *Evidence) Deadline() time.Time {
	next := e.reviewAt
	if e.readerWaited {
		for _, at := range []time.Duration{e.readerWaitsTill, holdFor, evidenceFor} {
			if e.now < at {
				next = min(next, at)
			}
		}
	}
	if next == never {
		return time.Time{}
	}
	return e.started.Add(next)
}

// LearnUptime takes all that a neighbor without notes tells: when it started. It says nothing of what has expired.
func (e *Evidence) LearnUptime(started time.Time) {
	e.cover(coverage{since: max(e.instant(started), e.now-e.retain), mixed: true})
}

// cover adds a neighbor's coverage to this peer's.
func (e *Evidence) cover(theirs coverage) {
	e.informedAt = min(e.informedAt, e.now)
	ours := &e.coverage
	isNews := theirs.since < ours.since-clockTolerance || theirs.mixed && !ours.mixed
	ours.since = min(ours.since, theirs.since)
	ours.mixed = ours.mixed || theirs.mixed
	if isNews {
		e.share(ours.fact())
	}
}
