package bridging

import (
	"fmt"
	"slices"
	"time"

	"hearsay/internal/core/mqtt/packet"
)

const (
	// maxFilters limits the topic filters in one SUBSCRIBE or UNSUBSCRIBE to a broker other than hearsay.
	// AWS IoT Core documents this limit. The remaining filters are sent in further packets.
	maxFilters = 8
	// resubscribeAfter is how long a refused filter waits for its next try.
	resubscribeAfter = time.Minute
	// subscriptionID is the packet ID of SUBSCRIBE and UNSUBSCRIBE. Only one of them is in flight at a time.
	subscriptionID = LastID + 1
)

// Subscriptions updates the bridge's session at the remote broker to the configured topic filters. Each connection has its
// own Subscriptions.
type Subscriptions struct {
	far    FarEnd
	rounds *Rounds

	waiting  []*round  // the rounds that have not begun on this connection
	attempt  *attempt  // the current round, or nil
	turnEnds time.Time // Only trusted rounds begin before this time.

	obsolete []string // filters that are still to be unsubscribed
	due      []string // filters of the current round that are still to be subscribed
	refused  []string // filters that are subscribed again at retryAt
	retryAt  time.Time

	request  *packet.Packet // the request in flight, or nil
	timer    answerTimer
	problems map[string]string // problems says for each filter why it delivers no messages, or not all of them.
}

// NewSubscriptions returns the state for a connection that begins now. earlier lists the filters that previous connections left in the
// session.
func NewSubscriptions(now time.Time, far FarEnd, rounds *Rounds, earlier []string) *Subscriptions {
	if far.Hearsay { // A peer closes no connection over a filter.
		*rounds = *NewRounds(rounds.wanted)
	}
	s := &Subscriptions{far: far, rounds: rounds, waiting: slices.Clone(rounds.list), problems: map[string]string{}}
	s.obsolete = slices.DeleteFunc(slices.Clone(earlier), func(filter string) bool { return slices.Contains(rounds.wanted, filter) })
	if rounds.failed {
		s.turnEnds = now.Add(outgoingTurn)
	}
	return s
}

// Next returns the request to send now, or nil. busy says that outgoing messages are in flight.
func (s *Subscriptions) Next(now time.Time, busy bool) *packet.Packet {
	if s.request != nil {
		return nil
	}
	if s.attempt == nil && len(s.due) == 0 {
		s.beginRound(now, busy)
	}
	if len(s.due) == 0 && !now.Before(s.retryAt) {
		s.due = s.refused
		s.refused = nil
	}
	switch {
	case len(s.due) == 0:
	case len(s.obsolete) > 0:
		s.request = s.takeRequest(packet.Unsubscribe, &s.obsolete)
	default:
		s.request = s.takeRequest(packet.Subscribe, &s.due)
	}
	s.timer.start(now)
	return s.request
}

// takeRequest moves filters from queue into a new SUBSCRIBE or UNSUBSCRIBE packet.
// A hearsay peer gets all filters in one packet, because it resends all retained messages after each SUBSCRIBE.
func (s *Subscriptions) takeRequest(kind packet.Type, queue *[]string) *packet.Packet {
	count := len(*queue)
	if !s.far.Hearsay {
		count = min(count, maxFilters)
	}
	p := &packet.Packet{Type: kind, ID: subscriptionID}
	for _, text := range (*queue)[:count] {
		p.Filters = append(p.Filters, packet.Filter{Text: text, Options: 1 | packet.RetainAsPublished})
	}
	*queue = (*queue)[count:]
	return p
}

// Answer handles a SUBACK or an UNSUBACK.
func (s *Subscriptions) Answer(now time.Time, p *packet.Packet) {
	request := s.request
	if request == nil || p.ID != request.ID {
		return
	}
	s.request = nil
	if request.Type == packet.Unsubscribe {
		// A failed UNSUBSCRIBE is not retried. Further messages for that filter are refused, and become dead letters.
		return
	}
	for i, filter := range request.Filters {
		reason := packet.Unspecified // for a SUBACK with too few reasons
		if i < len(p.Reasons) {
			reason = p.Reasons[i]
		}
		if reason.Failed() {
			s.refused = append(s.refused, filter.Text)
			s.retryAt = now.Add(resubscribeAfter)
		}
		s.problems[filter.Text] = s.problemOf(filter.Text, reason, p.Properties)
	}
	switch {
	case s.attempt == nil || len(s.due) > 0:
	case s.far.Hearsay:
		s.attempt = nil
	case s.attempt.settlesAt.IsZero():
		s.attempt.settlesAt = now.Add(settleFor)
	}
}

func (s *Subscriptions) problemOf(filter string, reason packet.Reason, properties packet.Properties) string {
	warning, warns := properties.Find(packet.ReasonString)
	switch {
	case reason.Failed():
		return fmt.Sprintf("the far end refuses the filter %q: %s", filter, Explain(packet.Suback, reason, properties))
	case reason == 0:
		return fmt.Sprintf("the far end grants the filter %q only QoS 0, so a broken connection loses messages", filter)
	case warns && s.far.Hearsay:
		return fmt.Sprintf("the far end says %.200q", warning.Text)
	}
	return ""
}

// Overdue handles a PINGRESP whose PINGREQ was sent at pingedAt.
// It reports whether the SUBSCRIBE or UNSUBSCRIBE in flight has timed out.
func (s *Subscriptions) Overdue(now, pingedAt time.Time) bool {
	return s.request != nil && s.timer.expired(now, pingedAt, s.far)
}

// Answered reports whether the remote broker has granted or refused every configured filter, except for the blamed ones.
func (s *Subscriptions) Answered() bool { return len(s.unanswered()) == 0 && len(s.obsolete) == 0 }

// Unanswered names the filters that the remote broker has neither granted nor refused, except for the blamed ones. It is empty if
// there is none.
func (s *Subscriptions) Unanswered() string {
	if filters := s.unanswered(); len(filters) > 0 {
		return nameFilters(filters)
	}
	return ""
}

func (s *Subscriptions) unanswered() (filters []string) {
	for _, r := range s.rounds.list {
		for _, filter := range r.filters {
			if _, answered := s.problems[filter]; !answered && r.standing != blamed {
				filters = append(filters, filter)
			}
		}
	}
	return filters
}

// Problem says why a filter brings no messages, or not all. It is empty if no filter has a problem.
func (s *Subscriptions) Problem() string {
	for _, filter := range slices.Concat(s.refused, s.rounds.wanted) {
		// Refused filters come first, because a refusal is the worst problem.
		if s.problems[filter] != "" {
			return s.problems[filter]
		}
	}
	return ""
}
