package timing

import (
	"time"

	"hearsay/internal/core/log/position"
	"hearsay/internal/core/planted"
)

// Reorder is the amount of reordering that counts as normal: a message may arrive this long after a newer one.
const Reorder = 250 * time.Millisecond

// Window defines which messages a reader expects, by publication time.
type Window struct {
	Since        time.Duration // the start time for publishers that are not in the reader's position
	ReportFrom   time.Duration // absent messages that were published before this time are not reported
	UnmarkedFrom time.Duration // like ReportFrom, but only for publishers that are not in the reader's position
	Margin       time.Duration // the possible error of ReportFrom, which may come from another peer's clock
}

// Situation is the state of the peer that Place needs to convert a position's times to the peer's time.
type Situation struct {
	Started   time.Time     // when the peer started
	Retain    time.Duration // the peer's retention time
	ResumedAt time.Duration // when the reader resumed

	Clock        Clock // the peer's reading of the position's clock
	ClockKnown   bool  // the peer knows the position's clock
	ClockPrivate bool  // the clock was restored after a long downtime, so a neighbor's reading is better

	CoveredSince time.Duration // since when the peer can account for every message
	Mixed        bool          // the mesh has had a peer of an older release, which does not pass mesh clocks on
	Joined       bool          // the peer is part of a mesh
	AmongDisks   bool          // some peer of the mesh has a data folder
	MayLearnMore bool          // the peer may still find neighbors that have more evidence
	Placed       bool          // an earlier call of Place chose ByWallClock or AtStart, and the reader has begun
}

// Method is the way in which a position's times are converted to the peer's time.
type Method uint8

// The methods.
const (
	Wait        Method = iota // it is too early to decide
	Unchanged                 // keep the result of the earlier conversion
	ByClock                   // use a mesh clock that both the position and the peer know; this placement is final
	ByWallClock               // use the wall clock until the peer learns the position's clock
	AtStart                   // ignore the times, and go by the position's sequence numbers alone
)

// Flaw says why a peer cannot account for the time since a position was written.
type Flaw uint8

// The flaws.
const (
	NoFlaw      Flaw = iota // the peer can account for that time
	UnknownPast             // no unbroken chain of peers or disks leads back to the position
	WrongClock              // by the wall clock, the position was written in the future
)

// Placement is the result of converting a position's times to the peer's time.
type Placement struct {
	Window
	Method Method
	Flaw   Flaw          // why the peer cannot account for all messages since the position
	Shift  time.Duration // the offset that converts the position's times to the peer's times
	Ahead  time.Duration // how far the position was moved back, because its clock put it in the future

	// UncertainFrom is set if the position was full and has dropped some publishers. It is then unknown whether the reader has
	// read their messages that were published between UncertainFrom and Since.
	UncertainFrom time.Duration
}

// Place converts the times in a reader's saved position to this peer's time. It also decides whether the peer can account for
// all messages since the position was written. It has no side effects.
func Place(p *position.Fields, s Situation) Placement {
	trustWallClock := planted.On(planted.TrustWallClock)
	switch {
	case s.ClockPrivate && s.MayLearnMore:
		return Placement{Method: Wait}
	case s.ClockKnown && !s.readsLow(p) && !trustWallClock:
		return s.onClock(p)
	case s.Placed:
		return Placement{Method: Unchanged}
	}

	made := s.instant(p.Made)
	wrongClock := made > s.ResumedAt+Slack && !trustWallClock
	// Peers pass their shared clock on to each other, unless they run an older release (Situation.Mixed). So if the position's
	// clock is unknown, the mesh has not run continuously since then, whatever the wall clock says.
	broken := p.Clock != 0 && !s.Mixed && !trustWallClock
	covered := !wrongClock && !broken && s.CoveredSince <= made
	trusted := covered || !s.Joined || planted.On(planted.TrustPosition)
	if !trusted && s.MayLearnMore {
		return Placement{Method: Wait}
	}
	result := s.shifted(p, ByWallClock, 0, Slack/2)
	if wrongClock || broken && s.Joined {
		result = s.fromStart(p)
	}
	switch {
	case trusted:
	case wrongClock:
		result.Flaw = WrongClock
	default:
		result.Flaw = UnknownPast
	}
	return result
}

func (s Situation) instant(t time.Time) time.Duration { return sinceStart(s.Started, t) }

// readsLow reports whether this peer's reading of the position's clock is so low that the position seems to have been written
// in the future. That happens when the note with the reading was delayed in transit, and would make the reader skip messages.
// It is always false in a mesh with disks, where a jump of the clock corrects the difference later.
func (s Situation) readsLow(p *position.Fields) bool {
	made := s.Clock.Zero + p.Made.Sub(p.ClockZero)
	return !s.AmongDisks && made-s.ResumedAt >= Slack
}

// onClock converts a position's times with the shared clock that both the position and this peer know.
//
// The peer that wrote the position may have had a higher reading of that clock than this peer has yet. The position would then
// seem to be in the future, so onClock moves it back to the time at which the reader resumed.
func (s Situation) onClock(p *position.Fields) Placement {
	shift := s.Started.Add(s.Clock.Zero).Sub(p.ClockZero)
	ahead := max(s.instant(p.Made.Add(shift))-s.ResumedAt, 0)
	shift -= ahead
	result := s.shifted(p, ByClock, shift, DateError)
	result.Ahead = ahead
	// This peer's reading of the clock lags by the transit time of the note that brought it, so the converted times are
	// slightly too recent. To compensate, report losses from a margin earlier.
	//
	// Cap the margin at a sixteenth of the retention time. Readers of old messages ignore losses in the oldest eighth, where
	// messages expire during backfill. A larger margin would report those as lost.
	result.Margin = min(Slack, s.Retain/16)
	// shift is the difference between the shared clock and the wall clocks. If it is this small, a delayed clock note is a more
	// likely cause than a wrong wall clock. So start the reader earlier by that amount.
	if delayed := Reorder <= shift && shift < Slack; delayed && !p.Crowded {
		result.UnmarkedFrom -= shift
		result.Since = min(result.Since, result.UnmarkedFrom)
	}
	return result
}

// shifted converts the position's times by adding shift to them. dateError is how much a message's timestamp at this peer may
// exceed its real publication time. It matters only if the position has dropped publishers for lack of room.
func (s Situation) shifted(p *position.Fields, m Method, shift, dateError time.Duration) Placement {
	since := s.instant(p.Since.Add(shift))
	w := Window{Since: since - Slack/2, ReportFrom: s.instant(p.ReportFrom.Add(shift)), UnmarkedFrom: since}
	uncertainFrom := Never
	if p.Crowded {
		w.Since = since - Slack + dateError
		uncertainFrom = s.instant(p.Complete.Add(shift)) - Slack // two readings of one clock may differ by Slack
		w.UnmarkedFrom = min(w.Since, uncertainFrom)
	}
	// A position must never hide messages that are published after its reader has resumed.
	if !planted.On(planted.TrustWallClock) {
		w.Since = min(w.Since, s.ResumedAt)
		w.ReportFrom = min(w.ReportFrom, s.ResumedAt)
		w.UnmarkedFrom = min(w.UnmarkedFrom, s.ResumedAt)
	}
	return Placement{Window: w, Method: m, Shift: shift, UncertainFrom: uncertainFrom}
}

// fromStart returns a placement that ignores the position's times. The reader gets every retained message that is not at or below
// one of the position's sequence numbers. It may get duplicates, which is better than a loss.
func (s Situation) fromStart(p *position.Fields) Placement {
	since := s.ResumedAt - 2*s.Retain
	return Placement{
		Window:        Window{Since: since, ReportFrom: since, UnmarkedFrom: s.ResumedAt - s.Retain},
		Method:        AtStart,
		Shift:         s.Started.Add(s.ResumedAt).Sub(p.Made),
		UncertainFrom: Never,
	}
}
