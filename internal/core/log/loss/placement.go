package loss

import (
	"time"

	"hearsay/internal/core/log/position"
	"hearsay/internal/core/planted"
)

// reorder is how long after a newer message an older message may normally arrive. Late arrivals are tracked separately.
const reorder = 250 * time.Millisecond

// situation is the state of the peer that the function place needs to convert a position's times to the peer's time.
type situation struct {
	started   time.Time     // when the peer started
	retain    time.Duration // the peer's retention time
	resumedAt time.Duration // when the reader resumed

	clock        Clock // the peer's reading of the position's clock
	clockKnown   bool  // the peer knows the position's clock
	clockPrivate bool  // the reading comes from a disk that was off for a long time, so a neighbor's reading would be better

	coverage     coverage // how far back the peer's evidence is complete
	joined       bool     // the peer is part of a mesh
	amongDisks   bool     // some peer of the mesh has a data folder
	mayLearnMore bool     // the peer may still find neighbors that have more evidence
	placed       bool     // the reader is already reading, after a placement with byWallClock or atStart
}

// method is the way in which a position's times are converted to the peer's time.
type method uint8

const (
	wait        method = iota // it is too early to decide
	unchanged                 // the earlier placement remains valid
	byClock                   // use a mesh clock that both the position and the peer know; this placement is final
	byWallClock               // use the wall clock until the peer learns the position's clock
	atStart                   // ignore the times: the reader gets every retained message that its marks do not cover
)

// placement is the result of converting a position's times to the peer's time.
type placement struct {
	Window
	method method
	gap    Cause         // why messages since the position may be missing; empty if the evidence reaches back to the position
	shift  time.Duration // the offset that converts the position's times to the peer's times
	ahead  time.Duration // how far the position was moved back, because its clock put it in the future

	// uncertainFrom applies to a crowded position. Its reader may or may not have read the messages that were published between
	// uncertainFrom and Since.
	uncertainFrom time.Duration
}

// place converts a position's times to the peer's time, and decides whether the evidence reaches back to the position. It has
// no side effects.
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
	// If all peers forward clocks, an unknown clock proves that the chain of peers is broken, whatever the wall clock says.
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

// readsLate reports whether the peer's reading of the clock puts the position in the future. That happens when the note with
// the reading was delayed in transit. Using that reading would make the reader skip messages that it expects. In a mesh with
// disks, the difference is handled as a clock jump instead.
func (s situation) readsLate(p *position.Fields) bool {
	made := s.clock.Zero + p.Made.Sub(p.ClockZero)
	return !s.amongDisks && made-s.resumedAt >= Slack
}

// byClock converts a position's times with the mesh clock that both the position and the peer know. It never puts the position
// in the future. The peer that wrote the position may have had a higher reading, from a jump or a fast clock, that this peer
// has not received yet.
func (s situation) byClock(p *position.Fields) placement {
	shift := s.started.Add(s.clock.Zero).Sub(p.ClockZero)
	ahead := max(s.instant(p.Made.Add(shift))-s.resumedAt, 0)
	shift -= ahead
	result := s.shifted(p, byClock, shift, timeError)
	result.ahead = ahead
	// A clock reading lags by the transit time of its note, so the converted times are too late by that much. The margin is
	// capped, because a reader of old messages allows some time for messages that expire during backfill. The margin must not
	// use up most of that time.
	result.margin = min(Slack, s.retain/16)
	// If the shift is this small, a delayed clock note is a more likely cause than a wrong wall clock.
	if heldUp := reorder <= shift && shift < Slack; heldUp && !p.Crowded {
		result.unmarkedFrom -= shift
		result.Since = min(result.Since, result.unmarkedFrom)
	}
	return result
}

// shifted returns the placement that results from adding shift to the position's times. timeError is how much newer than its
// real publication time a message may seem, if the position has dropped its publisher's mark.
func (s situation) shifted(p *position.Fields, m method, shift, timeError time.Duration) placement {
	since := s.instant(p.Since.Add(shift))
	w := Window{Since: since - Slack/2, ReportFrom: s.instant(p.ReportFrom.Add(shift)), unmarkedFrom: since}
	uncertainFrom := never
	if p.Crowded && !planted.On(planted.SilentCrowding) {
		w.Since = since - Slack + timeError
		uncertainFrom = s.instant(p.Complete.Add(shift)) - Slack // two readings of one clock may differ by Slack
		w.unmarkedFrom = min(w.Since, uncertainFrom)
	}
	// A position must never hide messages that are published after its reader has resumed.
	if !planted.On(planted.TrustWallClock) {
		w.Since = min(w.Since, s.resumedAt)
		w.ReportFrom = min(w.ReportFrom, s.resumedAt)
		w.unmarkedFrom = min(w.unmarkedFrom, s.resumedAt)
	}
	return placement{Window: w, method: m, shift: shift, uncertainFrom: uncertainFrom}
}

// atStart returns a placement that delivers every retained message that the position's marks do not cover. A duplicate is
// better than a loss.
func (s situation) atStart(p *position.Fields) placement {
	since := s.resumedAt - 2*s.retain
	return placement{
		Window:        Window{Since: since, ReportFrom: since, unmarkedFrom: s.resumedAt - s.retain},
		method:        atStart,
		shift:         s.started.Add(s.resumedAt).Sub(p.Made),
		uncertainFrom: never,
	}
}
