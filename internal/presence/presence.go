package presence

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"hearsay/peer/wire"
)

// Topic is that of all messages of this package.
const Topic = "$hearsay/here"

const (
	// MaxTokens is the most tokens of one peer: twice the clients of an MQTT server. A further one is refused.
	MaxTokens = 2000
	// MaxData is the most bytes of a token's data. Every peer that watches keeps them in memory.
	MaxData = 4096
)

// The errors of Hold, besides wire.ErrBadTopic for a name.
var (
	ErrTooManyTokens = errors.New("too many announced names")
	ErrTooMuchData   = errors.New("too much data with a name")
)

// Token is a name that a running program holds.
type Token struct {
	Name string
	Data []byte // read only

	Origin   wire.Origin // the run of the peer at which it is held
	PeerName string
	Serial   uint64 // counts the tokens of that run from 1; a name that is announced twice is two tokens
}

// Peer is the ID of the peer at which the token is held.
func (t Token) Peer() wire.ID { return t.Origin.ID() }

// Compare orders tokens by name, and then by holder.
func Compare(a, b Token) int {
	return cmp.Or(strings.Compare(a.Name, b.Name), strings.Compare(a.PeerName, b.PeerName), cmp.Compare(a.Origin, b.Origin), cmp.Compare(a.Serial, b.Serial))
}

// Kind says what has happened to a token.
type Kind string

// The kinds of a Change.
const (
	Arrived  Kind = "arrived"
	Released Kind = "released" // by its program, or by its peer as that stopped
	Silent   Kind = "silent"   // its peer has crashed, hangs, or is cut off
)

// Change is an arrival or a departure.
type Change struct {
	Kind Kind
	Token
}

// Message is for the shell to publish on Topic: transient, hidden, and with this time to live.
type Message struct {
	Text []byte
	TTL  time.Duration
}

// State is one peer's tokens, and its view of the others'.
type State struct {
	own     holding
	view    view
	retryAt time.Time // nothing is sent before, since the shell has refused a message
	refused *Message
	limits  map[string]uint64
}

// retryAfter is how soon a message is offered again that the shell could not take.
const retryAfter = 10 * time.Millisecond

// New returns the state of a peer that starts now.
func New(self wire.Origin, name string, now time.Time) *State {
	s := &State{own: holding{origin: self, name: name}, limits: map[string]uint64{}}
	s.view = view{started: now, holders: map[wire.Origin]*holder{}, limits: s.limits}
	return s
}

// Check says why no token can have this name and this data.
func Check(name string, data []byte) error {
	if err := wire.CheckTopic(name); err != nil {
		return fmt.Errorf("a name is written like a topic: %w", err)
	}
	if len(data) > MaxData {
		return fmt.Errorf("%w: %d bytes, the limit is %d; keep more as a value", ErrTooMuchData, len(data), MaxData)
	}
	return nil
}

// Hold adds a token of this peer, and returns its serial number. It copies data.
func (s *State) Hold(name string, data []byte) (serial uint64, err error) {
	if err := Check(name, data); err != nil {
		return 0, err
	}
	if len(s.own.tokens) >= MaxTokens {
		s.limits["tokens"]++
		return 0, fmt.Errorf("%w: the limit is %d for each peer; release some, or announce at another peer", ErrTooManyTokens, MaxTokens)
	}
	token := s.own.hold(name, data)
	s.view.report(Arrived, token)
	return token.Serial, nil
}

// Release removes a token of this peer, if it is still held.
func (s *State) Release(serial uint64) {
	if token, ok := s.own.release(serial); ok {
		s.view.report(Released, token)
	}
}

// ReleaseAll is for a peer that stops. The next Advance offers its last message.
func (s *State) ReleaseAll() {
	for len(s.own.tokens) > 0 {
		s.Release(s.own.tokens[0].Serial)
	}
	s.retryAt = time.Time{}
}

// Receive takes a message on Topic, which has so much time left to live.
func (s *State) Receive(now time.Time, from wire.Origin, name string, text []byte, left time.Duration) {
	if from.ID() == s.own.origin.ID() || left <= 0 {
		return
	}
	m, ok := decode(text)
	if !ok {
		s.limits["presence-unreadable"]++
		return
	}
	switch m.verb {
	case verbCall:
		s.own.called = true
	case verbAsk:
		s.own.asked = s.own.asked || m.names(s.own.origin.ID())
	default:
		s.view.receive(now, from, name, &m, min(left, beatsToLive*maxPeriod))
	}
}

// Advance lets time pass, and offers publish the messages that are due. It reports whether it took one; if not, it gets the
// same again later. Call Advance after each call that changes the state, and at the Deadline.
func (s *State) Advance(now time.Time, publish func(Message) bool) {
	s.view.expire(now)
	for !now.Before(s.retryAt) {
		m := s.refused
		if m == nil {
			m = s.next(now)
		}
		if m == nil {
			return
		}
		s.refused = nil
		if !publish(*m) {
			s.refused = m
			s.retryAt = now.Add(retryAfter)
		}
	}
}

func (s *State) next(now time.Time) *Message {
	if m := s.own.next(now, periodFor(len(s.view.holders)+1)); m != nil {
		return m
	}
	return s.view.next(now)
}

// Deadline is when Advance must be called next; the zero time means never.
func (s *State) Deadline() time.Time {
	if s.refused != nil {
		return earliest(s.retryAt, s.view.firstExpiry())
	}
	return earliest(s.own.deadline(), earliest(s.view.deadline(), s.view.firstExpiry()))
}

// Linked says that the peer has got its first link (true), or lost its last (false).
func (s *State) Linked(now time.Time, linked bool) { s.view.setLinked(now, linked) }

// Want says whether a reader wants the view. Only then does the peer ask for what it lacks, and report Changes.
func (s *State) Want(now time.Time, wanted bool) { s.view.setWanted(now, wanted) }

// Complete reports whether the wanted view has the lists of all holders in reach, as far as the peer can tell.
func (s *State) Complete(now time.Time) bool { return s.view.complete(now) }

// Lacking returns the names of the holders whose lists are missing or out of date.
func (s *State) Lacking() []string { return s.view.lacking() }

// Tokens returns the present tokens, this peer's too, in no stated order.
func (s *State) Tokens() []Token {
	return s.view.appendTokens(append([]Token(nil), s.own.tokens...))
}

// Changes returns what has happened to the wanted view since the last call.
func (s *State) Changes() []Change {
	changes := s.view.changes
	s.view.changes = nil
	return changes
}

// Limits counts how often each named limit was reached. The map is the state's own.
func (s *State) Limits() map[string]uint64 { return s.limits }

func earliest(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}
