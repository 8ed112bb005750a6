package bridging

import (
	"fmt"
	"slices"
	"time"
)

// This file keeps a SUBSCRIBE that makes a foreign broker close the connection from stopping the
// outgoing messages. For example, ejabberd ends the session if a filter matches more retained
// messages than fit into its queue for the client.

const (
	// settleFor is how long after the last SUBACK of a round the bridge sends the PINGREQ whose
	// answer shows that the broker has survived the round. ejabberd fails within milliseconds.
	settleFor = 2 * time.Second
	// outgoingTurn is how long outgoing messages flow before the next round that may fail.
	outgoingTurn = 5 * time.Second
	// maxBlamePause limits the pause before a blamed filter is tried again. The pause grows only if
	// the broker had granted the filter, because each such try costs a flood of retained messages.
	maxBlamePause = 16 * time.Minute
)

// standing says what is known about the filters of a round.
type standing uint8

const (
	trusted   standing = iota
	suspected          // They are half of a round that has ended a connection.
	blamed             // The round has one filter, which has ended a connection.
)

// round is a set of filters that are subscribed together.
type round struct {
	filters  []string
	standing standing
	why      string // how the connection ended, if the round is blamed
}

// Rounds divides a bridge's filters into sets that are subscribed one after another. There is one
// round until a broker closes the connection over it. The round is then halved until the filter at
// fault is found. Rounds survives reconnections.
type Rounds struct {
	wanted []string
	list   []*round

	// careful is set while the broker keeps closing connections, and has closed one during a round.
	// No outgoing message is then in flight during a round, so that each failure has one cause.
	careful bool
	// failed is set if a round has ended the last connection. Outgoing messages then go first.
	failed bool

	pause   time.Duration // the current backoff for blamed filters
	retryAt time.Time     // No blamed filter is tried before this time.
}

// NewRounds returns the Rounds for the configured filters.
func NewRounds(wanted []string) *Rounds {
	r := &Rounds{wanted: wanted}
	r.pardon()
	return r
}

// pardon forgets all evidence against the filters.
func (r *Rounds) pardon() {
	r.list = nil
	if len(r.wanted) > 0 {
		r.list = []*round{{filters: r.wanted}}
	}
}

// fail records that the broker has closed the connection while only the round was in flight.
// granted says whether the broker had answered all of the round's requests.
func (r *Rounds) fail(now time.Time, failed *round, granted bool, why string) {
	r.failed = true
	r.list = slices.DeleteFunc(r.list, func(other *round) bool { return other == failed })
	if half := len(failed.filters) / 2; half > 0 {
		r.list = append(r.list,
			&round{filters: failed.filters[:half], standing: suspected},
			&round{filters: failed.filters[half:], standing: suspected})
		return
	}
	if failed.standing == blamed && granted {
		r.pause = min(2*r.pause, maxBlamePause)
	} else {
		r.pause = resubscribeAfter
	}
	r.retryAt = now.Add(r.pause)
	// The round goes to the end, so that several blamed filters are tried in turn.
	r.list = append(r.list, &round{filters: failed.filters, standing: blamed, why: why})
}

// Blame names the filters over which the broker closes the connection. It is empty if there is none.
func (r *Rounds) Blame() string {
	all := slices.DeleteFunc(slices.Clone(r.list), func(other *round) bool { return other.standing != blamed })
	if len(all) == 0 {
		return ""
	}
	var filters []string
	for _, one := range all {
		filters = append(filters, one.filters...)
	}
	return fmt.Sprintf("the far end closes the connection when the bridge subscribes to %s: %s", nameFilters(filters), all[len(all)-1].why)
}

// nameFilters quotes the first of some filters in sorted order, and counts the others.
func nameFilters(filters []string) string {
	text := fmt.Sprintf("%q", slices.Min(filters))
	if len(filters) > 1 {
		text += fmt.Sprintf(" (the first of %d such filters)", len(filters))
	}
	return text
}

// attempt is a round that has begun on a connection, and that the broker may not have survived.
type attempt struct {
	*round
	alone     bool      // No outgoing message has been in flight since it began.
	settlesAt time.Time // A PINGREQ that is sent from then on settles it. It is zero before the last SUBACK.
	pinged    bool      // NeedsPing has asked for that PINGREQ.
}

// nextRound returns the round that is due, or nil. Trusted rounds come first.
func (s *Subscriptions) nextRound(now time.Time) *round {
	for _, wanted := range []standing{trusted, suspected, blamed} {
		i := slices.IndexFunc(s.waiting, func(r *round) bool { return r.standing == wanted })
		switch {
		case i < 0:
			continue
		case wanted != trusted && now.Before(s.turnEnds), wanted == blamed && now.Before(s.rounds.retryAt):
			return nil
		}
		return s.waiting[i]
	}
	return nil
}

func (s *Subscriptions) needsIsolation(r *round) bool {
	return s.rounds.careful || r.standing != trusted
}

// beginRound begins the next round if it is due. busy says that outgoing messages are in flight.
func (s *Subscriptions) beginRound(now time.Time, busy bool) {
	r := s.nextRound(now)
	if r == nil || busy && s.needsIsolation(r) {
		return
	}
	s.waiting = slices.DeleteFunc(s.waiting, func(other *round) bool { return other == r })
	s.attempt = &attempt{round: r, alone: s.needsIsolation(r)}
	s.due = r.filters
}

// HoldsOutgoing reports whether the bridge must send no message now, because a round needs the
// connection for itself.
func (s *Subscriptions) HoldsOutgoing(now time.Time) bool {
	if s.attempt != nil {
		return s.attempt.alone
	}
	r := s.nextRound(now)
	return r != nil && s.needsIsolation(r)
}

// NeedsPing reports whether the bridge must send a PINGREQ now. It is true once for each round.
func (s *Subscriptions) NeedsPing(now time.Time) bool {
	a := s.attempt
	if a == nil || a.pinged || a.settlesAt.IsZero() || now.Before(a.settlesAt) {
		return false
	}
	a.pinged = true
	return true
}

// Pong handles a PINGRESP whose PINGREQ was sent at pingedAt. Unlike a timer, it also works on a
// slow network, where the broker's DISCONNECT may be queued behind many retained messages.
func (s *Subscriptions) Pong(now, pingedAt time.Time) {
	a := s.attempt
	if a == nil || a.settlesAt.IsZero() || pingedAt.Before(a.settlesAt) {
		return
	}
	if a.standing != trusted || s.rounds.failed {
		s.turnEnds = now.Add(outgoingTurn)
	}
	a.standing = trusted
	s.attempt = nil
}

// Disconnect records that the connection has ended, and why. busy says that outgoing messages were
// in flight. It reports whether a SUBSCRIBE may be the cause, so that no message must be blamed.
func (s *Subscriptions) Disconnect(now time.Time, end Ending, busy bool, why string) bool {
	r := s.rounds
	r.failed = false
	switch {
	case s.far.Hearsay || !end.Closed || !end.mayConcernMessage(s.far):
		r.careful = false
		return false
	case s.attempt == nil:
		if !busy { // The broker also closes idle connections, so the evidence is worthless.
			r.pardon()
		}
		return false
	case s.attempt.alone:
		r.fail(now, s.attempt.round, !s.attempt.settlesAt.IsZero(), why)
	default:
		r.careful = true
	}
	return true
}
