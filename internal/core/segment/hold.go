package segment

import (
	"math"
	"slices"
	"time"
)

// Only the wall clock can tell how long a peer was down, and that clock may be wrong by years. A message that no other peer has
// must not be skipped or deleted because of such an estimate. So downtime does not count toward the age of such a message: each
// startup moves the message's date forward by the downtime. This is called a hold. Record.Held records the total shift, so the
// estimated publication time is still known.
//
// A hold rewrites no record. Each run stores its hold in the headers of its segments. At startup, the saver applies the holds of
// all later runs to each segment.

// hold describes how one startup moved timestamps forward, so that the downtime does not count toward the age of messages. It
// applies only to the messages that entered the mesh at this peer and that no neighbor had acknowledged. The zero value moves
// nothing.
type hold struct {
	from int64         // the hold applies to local messages dated at or after this time
	by   time.Duration // how far the dates move forward
	upto int64         // the start of the run; no date moves past it. It is not stored in headers
}

// move returns the timestamp at, moved forward by h.by if h applies to it. The result is never later than h.upto.
func (h hold) move(at int64) int64 {
	if h.from == 0 || at < h.from {
		return at
	}
	return min(at+int64(h.by), h.upto)
}

// holdOf returns the shift for downtime that was applied at the start of the run that wrote a segment. It converts the times to
// the running peer's clock. If the wall clock was set forward during that run, the downtime before the run was longer by the
// same amount.
func (s *Saver) holdOf(segment *Segment) hold {
	h := segment.header.hold
	if h.from == 0 {
		return hold{}
	}
	if segment.hasHeader() {
		h.upto = segment.header.opened.UnixNano()
	}
	return hold{from: h.from - int64(s.skew), by: h.by + segment.step, upto: h.upto + int64(segment.step-s.skew)}
}

// addHolds sets datings[i].holds for each segment i. The list has one entry for each restart since the segment was written,
// earliest first. Each entry moves the timestamps of unacknowledged messages forward by that restart's downtime.
func (s *Saver) addHolds(datings []dating, now time.Time) {
	var holds []hold
	run := s.run
	next := hold{}
	if s.hold.from != 0 {
		next = hold{from: s.hold.from - int64(s.skew), by: s.hold.by, upto: now.UnixNano()}
	}
	for i := range slices.Backward(s.segments) {
		segment := &s.segments[i]
		if (run == 0 || segment.header.run != run) && next.from != 0 {
			holds = slices.Insert(slices.Clone(holds), 0, next)
		}
		run = segment.header.run // zero if the run is unknown
		next = s.holdOf(segment)
		datings[i].holds = holds
	}
}

// held returns the timestamp of an unacknowledged message after each restart in d.holds has moved it forward by its downtime.
// guess is the timestamp before those moves.
func (d *dating) held(guess int64) int64 {
	at := guess
	for _, h := range d.holds {
		at = h.move(at)
	}
	return max(min(at, d.limit), guess)
}

// concerns reports whether a message with the timestamp guess was still unacknowledged at one of the restarts in d.holds. That
// can be true even if its timestamp did not move: the downtime counts as zero if the wall clock has gone back.
func (d *dating) concerns(guess int64) bool {
	return slices.ContainsFunc(d.holds, func(h hold) bool { return guess >= h.from })
}

// holdRecord adjusts a record that has just been decoded. If the message was still unacknowledged at a restart, holdRecord
// moves its timestamps forward by the downtime, adds that amount to r.Held, and sets r.Late.
func (d *dating) holdRecord(r *Record) {
	if !r.Local || len(d.holds) == 0 {
		return
	}
	guess := r.Published.UnixNano()
	by := time.Duration(d.held(guess) - guess)
	r.Published = r.Published.Add(by)
	r.Before = time.Unix(0, d.held(r.Before.UnixNano()))
	r.Held += by
	r.Late = r.Late || by > 0 || d.concerns(guess)
}

// holdRun is like dating.holdRecord, for a range of messages. Moving timestamps forward for downtime preserves their order, so
// it is enough to move the bounds of the range.
func (p *Part) holdRun(r Run) Run {
	if d := &p.In.dating; p.Local && len(d.holds) > 0 {
		r.Before = d.held(r.Before)
		r.Oldest = d.held(r.Oldest)
		r.Newest = d.held(r.Newest)
	}
	return r
}

// hold computes p.Runs and p.Held from p.saved and p.savedHeld. It moves the timestamps of unacknowledged messages forward by
// the downtime of each later restart.
func (p *Part) hold() {
	p.Runs = p.saved
	p.Held = p.savedHeld
	if !p.Local || len(p.In.dating.holds) == 0 {
		return
	}
	p.Runs = make([]Run, len(p.saved))
	for i, saved := range p.saved {
		p.Runs[i] = p.holdRun(saved)
		most := max(p.Runs[i].Oldest-saved.Oldest, p.Runs[i].Newest-saved.Newest)
		p.Held = max(p.Held, p.savedHeld+time.Duration(most))
	}
}

// LeastHeld returns the smallest amount by which this peer's restarts have moved the timestamp of a message in p forward.
func (p *Part) LeastHeld() time.Duration {
	least := time.Duration(math.MaxInt64)
	for i, saved := range p.saved {
		least = min(least, time.Duration(p.Runs[i].Oldest-saved.Oldest), time.Duration(p.Runs[i].Newest-saved.Newest))
	}
	return least
}

// Return describes the downtime before the current run, as determined at startup. Its times are Unix nanoseconds, by the
// running peer's clock.
type Return struct {
	Outage time.Duration // how long the peer was down, by the wall clock
	Behind time.Duration // how far the wall clock is behind the saved timestamps; if so, Outage is 0

	// Guessed is the newest timestamp among the messages whose age includes Outage, and so is only an estimate. It is
	// math.MinInt64 for a new folder.
	Guessed int64
	// Unshared is the time from which on no neighbor has acknowledged the messages that entered the mesh at this peer. Their
	// timestamps, and Unshared itself, were moved forward by the downtime.
	Unshared int64
	// Stopped is the time of the last record of the previous run. No hold has moved it. It is zero for a new folder.
	Stopped int64
}

// describeReturn describes the downtime before this run. Call it after all segments have been indexed. last is the time of the
// last saved record, or zero if there is none.
func (s *Saver) describeReturn(last, now time.Time) Return {
	r := Return{Behind: s.skew, Guessed: math.MinInt64, Unshared: now.UnixNano()}
	if last.IsZero() {
		return r
	}
	r.Outage = max(bounded(now.Sub(last)), 0)
	r.Stopped = last.UnixNano() - int64(s.skew)
	r.Guessed = r.Stopped
	if s.hold.from == 0 {
		return r
	}
	from := s.hold.from - int64(s.skew)
	r.Unshared = min(from+int64(s.hold.by), r.Unshared)
	r.Guessed = min(r.Guessed, from)
	for i := range s.segments {
		for _, part := range s.segments[i].extent.Parts {
			if !part.Local {
				r.Guessed = max(r.Guessed, part.Runs[len(part.Runs)-1].Newest)
			}
		}
	}
	for _, expired := range s.catalog.gone {
		r.Guessed = max(r.Guessed, expired.Newest)
	}
	return r
}
