package loss

import (
	"time"

	"hearsay/peer/internal/position"
	"hearsay/peer/planted"
)

// reorder is how much later than a newer message an older one may come, other than as a late arrival.
const reorder = 250 * time.Millisecond

// situation is all that decides where a position lies in a peer's time, besides the position itself.
type situation struct {
	started   time.Time     // when the peer started
	retain    time.Duration // how long it keeps messages
	resumedAt time.Duration // when the reader came

	clock        Clock // the peer's reading of the position's clock
	clockKnown   bool  // the peer has such a reading
	clockPrivate bool  // the reading is from a disk that was off for long, so a neighbor's would be better

	coverage     coverage // how far back the peer's evidence is complete
	joined       bool     // the peer is part of a mesh
	amongDisks   bool     // some peer of the mesh has a data folder
	mayLearnMore bool     // neighbors that the peer has yet to find may know more
	placed       bool     // the reader reads already, by the wall clock or from the start
}

// method is how a position is placed.
type method uint8

const (
	wait        method = iota // it is too early to tell
	unchanged                 // the earlier placement stands
	byClock                   // by a clock that the position shares with the peer, and so for good
	byWallClock               // by the wall clock, until the position's clock is learned
	atStart                   // not at all: the reader gets all that is kept and that its marks do not cover
)

// placement is where a position lies in a peer's time.
type placement struct {
	Window
	method method
	gap    Cause         // why the mesh cannot vouch for the position; empty if it can
	shift  time.Duration // from the position's times to the peer's
	ahead  time.Duration // by how much the position lay in the future by its clock, and was moved back

	// The reader of a crowded position may or may not have read what was published from uncertainFrom to Since.
	uncertainFrom time.Duration
}

// place decides where a position lies, and whether the evidence reaches back to it. It changes nothing.
func place(p *position.Fields, s situation) placement {
	trustWallClock := planted.On(planted.TrustWallClock)
	switch {
	case s.clockPrivate && s.mayLearnMore:
		return placement{method: wait}
	case s.clockKnown && !s.readsLate(p) && !trustWallClock:
		return s.byClock(p)
	case s.placed:
		return placement{method: unchanged}
	}

	made := s.instant(p.Made)
	wrongClock := made > s.resumedAt+Slack && !trustWallClock
	// If all peers pass clocks on, an unknown one shows that the chain is broken, whatever the wall clock says.
	broken := p.Clock != 0 && !s.coverage.mixed && !trustWallClock
	covered := !wrongClock && !broken && s.coverage.since <= made
	trusted := covered || !s.joined || planted.On(planted.TrustPosition)
	if !trusted && s.mayLearnMore {
		return placement{method: wait}
	}
	result := s.shifted(p, byWallClock, 0, Slack/2)
	if wrongClock || broken && s.joined {
		result = s.atStart(p)
	}
	switch {
	case trusted:
	case wrongClock:
		result.gap = WrongClock
	default:
		result.gap = Unknown
	}
	return result
}

func (s situation) instant(t time.Time) time.Duration { return sinceStart(s.started, t) }

// readsLate reports whether the peer's reading of the clock puts the position in the future. Then the note that brought the
// reading was held up on its way, and by it the reader would pass over what it expects. Among disks that is a jump instead.
func (s situation) readsLate(p *position.Fields) bool {
	made := s.clock.Zero + p.Made.Sub(p.ClockZero)
	return !s.amongDisks && made-s.resumedAt >= Slack
}

// byClock places a position by the clock that it shares with the peer, but not in the future. The peer that wrote it may have had
// a higher reading, from a jump or a fast clock, that this one has yet to hear of.
func (s situation) byClock(p *position.Fields) placement {
	shift := s.started.Add(s.clock.Zero).Sub(p.ClockZero)
	ahead := max(s.instant(p.Made.Add(shift))-s.resumedAt, 0)
	shift -= ahead
	result := s.shifted(p, byClock, shift, timeError)
	result.ahead = ahead
	// A reading of a clock is late by as long as its note took, and so are the position's times. The margin must leave a reader
	// of history most of the time that it allows for messages which expire while they are copied.
	result.margin = min(Slack, s.retain/16)
	// Wall clocks that differ as little as this are more likely right than the reading.
	if heldUp := reorder <= shift && shift < Slack; heldUp && !p.Crowded {
		result.unmarkedFrom -= shift
		result.Since = min(result.Since, result.unmarkedFrom)
	}
	return result
}

// shifted moves the times of a position by so much. A message of a publisher that the position has dropped may seem later than
// it was by the given error.
func (s situation) shifted(p *position.Fields, m method, shift, timeError time.Duration) placement {
	since := s.instant(p.Since.Add(shift))
	w := Window{Since: since - Slack/2, ReportFrom: s.instant(p.ReportFrom.Add(shift)), unmarkedFrom: since}
	uncertainFrom := never
	if p.Crowded && !planted.On(planted.SilentCrowding) {
		w.Since = since - Slack + timeError
		uncertainFrom = s.instant(p.Complete.Add(shift)) - Slack // two readings of one clock may differ so much
		w.unmarkedFrom = min(w.Since, uncertainFrom)
	}
	if !planted.On(planted.TrustWallClock) { // no position hides what is published after its reader is back
		w.Since = min(w.Since, s.resumedAt)
		w.ReportFrom = min(w.ReportFrom, s.resumedAt)
		w.unmarkedFrom = min(w.unmarkedFrom, s.resumedAt)
	}
	return placement{Window: w, method: m, shift: shift, uncertainFrom: uncertainFrom}
}

// atStart has the reader get all that is kept and that its marks do not cover. Better a message twice than not at all.
func (s situation) atStart(p *position.Fields) placement {
	since := s.resumedAt - 2*s.retain
	return placement{
		Window:        Window{Since: since, ReportFrom: since, unmarkedFrom: s.resumedAt - s.retain},
		method:        atStart,
		shift:         s.started.Add(s.resumedAt).Sub(p.Made),
		uncertainFrom: never,
	}
}
