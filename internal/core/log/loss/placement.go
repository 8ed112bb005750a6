package loss

import (
	"time"

	"hearsay/internal/core/log/position"
	"hearsay/internal/core/planted"
)

// reorder is the amount of reordering that counts as normal: a message may arrive this long after a newer one.
const reorder = 250 * time.Millisecond

// situation is the state of the peer that the function place needs to convert a position's times to the peer's time.
type situation struct {
	started   time.Time     // when the peer started
	retain    time.Duration // the peer's retention time
	resumedAt time.Duration // when the reader resumed

	clock        Clock // the peer's reading of the position's clock
	clockKnown   bool  // the peer knows the position's clock
	clockPrivate bool  // the clock was restored after a long downtime, so a neighbor's reading is better

	coverage     coverage // since when the peer can account for every message
	joined       bool     // the peer is part of a mesh
	amongDisks   bool     // some peer of the mesh has a data folder
	mayLearnMore bool     // the peer may still find neighbors that have more evidence
	placed       bool     // an earlier call of place chose byWallClock or atStart, and the reader has begun
}

// method is the way in which a position's times are converted to the peer's time.
type method uint8

const (
	wait        method = iota // it is too early to decide
	unchanged                 // keep the result of the earlier conversion
	byClock                   // use a mesh clock that both the position and the peer know; this placement is final
	byWallClock               // use the wall clock until the peer learns the position's clock
	atStart                   // ignore the times, and go by the position's sequence numbers alone
)

// placement is the result of converting a position's times to the peer's time.
type placement struct {
	Window
	method method
	gap    Cause         // why messages since the position may be missing; empty if the peer can account for all
	shift  time.Duration // the offset that converts the position's times to the peer's times
	ahead  time.Duration // how far the position was moved back, because its clock put it in the future

	// uncertainFrom is set if the position was full and has dropped some publishers. It is then unknown whether the reader has
	// read their messages that were published between uncertainFrom and Since.
	uncertainFrom time.Duration
}

// place converts the times in a reader's saved position to this peer's time. It also decides whether the peer can account for
// all messages since the position was written. It has no side effects.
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
	// Peers pass their shared clock on to each other, unless they run an older release (coverage.mixed). So if the position's
	// clock is unknown, the mesh has not run continuously since then, whatever the wall clock says.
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

// readsLate reports whether this peer's reading of the position's clock is so low that the position seems to have been written
// in the future. That happens when the note with the reading was delayed in transit, and would make the reader skip messages.
// It is always false in a mesh with disks, where Cursor.followJumps corrects the difference later.
func (s situation) readsLate(p *position.Fields) bool {
	made := s.clock.Zero + p.Made.Sub(p.ClockZero)
	return !s.amongDisks && made-s.resumedAt >= Slack
}

// byClock converts a position's times with the shared clock that both the position and this peer know.
//
// The peer that wrote the position may have had a higher reading of that clock than this peer has yet. The position would then
// seem to be in the future, so byClock moves it back to the time at which the reader resumed.
func (s situation) byClock(p *position.Fields) placement {
	shift := s.started.Add(s.clock.Zero).Sub(p.ClockZero)
	ahead := max(s.instant(p.Made.Add(shift))-s.resumedAt, 0)
	shift -= ahead
	result := s.shifted(p, byClock, shift, timeError)
	result.ahead = ahead
	// This peer's reading of the clock lags by the transit time of the note that brought it, so the converted times are
	// slightly too late. To compensate, report losses from a margin earlier.
	//
	// Cap the margin at a sixteenth of the retention time. Readers of old messages ignore losses in the oldest eighth, where
	// messages expire during backfill. A larger margin would report those as lost.
	result.margin = min(Slack, s.retain/16)
	// shift is the difference between the shared clock and the wall clocks. If it is this small, a delayed clock note is a more
	// likely cause than a wrong wall clock. So start the reader earlier by that amount.
	if heldUp := reorder <= shift && shift < Slack; heldUp && !p.Crowded {
		result.unmarkedFrom -= shift
		result.Since = min(result.Since, result.unmarkedFrom)
	}
	return result
}

// shifted converts the position's times by adding shift to them. timeError is how much a message's timestamp at this peer may
// exceed its real publication time. It matters only if the position has dropped publishers for lack of room.
func (s situation) shifted(p *position.Fields, m method, shift, timeError time.Duration) placement {
	since := s.instant(p.Since.Add(shift))
	w := Window{Since: since - Slack/2, ReportFrom: s.instant(p.ReportFrom.Add(shift)), unmarkedFrom: since}
	uncertainFrom := never
	if p.Crowded {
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

// atStart returns a placement that ignores the position's times. The reader gets every retained message that is not at or below
// one of the position's sequence numbers. It may get duplicates, which is better than a loss.
func (s situation) atStart(p *position.Fields) placement {
	since := s.resumedAt - 2*s.retain
	return placement{
		Window:        Window{Since: since, ReportFrom: since, unmarkedFrom: s.resumedAt - s.retain},
		method:        atStart,
		shift:         s.started.Add(s.resumedAt).Sub(p.Made),
		uncertainFrom: never,
	}
}
