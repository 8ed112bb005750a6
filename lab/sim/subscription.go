package sim

import (
	"math"
	"slices"

	"hearsay/peer/journal"
)

// Subscription does with a peer's log what a subscription of package node does. It gets the peer's own messages too, and
// copies of values as they are: those have readers and rules of their own.
type Subscription struct {
	host     *Host
	cursor   journal.Reader
	position journal.Position // behind what was taken
	queue    []journal.Message
	notify   func() // called after each turn of the peer; it may be nil
}

// Subscribe begins a subscription at a running peer: behind a position, or from now on if that is empty.
func (h *Host) Subscribe(position string) (*Subscription, error) {
	if position == "" {
		h.mesh.Log().Advance(h.local())
		return h.subscribe(h.mesh.Log().Tail(true)), nil
	}
	return h.resume(position, false)
}

// resume begins a subscription behind a position. A raw one also gets copies of values, and values that have lost.
func (h *Host) resume(position string, raw bool) (*Subscription, error) {
	p, err := journal.ParsePosition(position)
	if err != nil {
		return nil, err
	}
	s := &Subscription{host: h, position: p}
	s.cursor = h.mesh.Log().Resume(h.local(), &s.position, true)
	if raw {
		s.cursor.Raw()
	}
	h.subs = append(h.subs, s)
	h.perform()
	return s, nil
}

// SubscribeHistory begins a subscription at a running peer with all that is kept.
func (h *Host) SubscribeHistory() *Subscription {
	h.mesh.Log().Advance(h.local())
	return h.subscribe(h.mesh.Log().History(true))
}

// subscribeRaw is for the judge of the contract: values have readers and rules of their own.
func (h *Host) subscribeRaw(cursor journal.Reader) *Subscription {
	cursor.Raw()
	return h.subscribe(cursor)
}

func (h *Host) subscribe(cursor journal.Reader) *Subscription {
	s := &Subscription{host: h, cursor: cursor}
	s.position = h.mesh.Log().Position(&s.cursor)
	h.subs = append(h.subs, s)
	h.perform()
	return s
}

// fill reads what is new in the log.
func (s *Subscription) fill() {
	s.queue = s.host.mesh.Log().Read(&s.cursor, s.queue, math.MaxInt)
	if s.notify != nil {
		s.notify()
	}
}

// Take returns the messages that have come since the last call. They are good until the peer's next turn.
func (s *Subscription) Take() []journal.Message {
	list := s.queue
	s.queue = s.queue[:0]
	for i := range list {
		s.position.Advance(&list[i])
	}
	return list
}

// Position is the text with which another subscription goes on behind what was taken.
func (s *Subscription) Position() string {
	if len(s.queue) == 0 {
		s.position.Apply(s.cursor.Checkpoint())
	}
	s.position.Stamp(s.host.local())
	return s.position.String()
}

// Missed is how many messages were gone before they could be read.
func (s *Subscription) Missed() uint64 { return s.cursor.Missed }

// Gaps is how often messages may have been gone, and their number was unknown.
func (s *Subscription) Gaps() uint64 { return s.cursor.Gaps }

// Close ends the subscription.
func (s *Subscription) Close() {
	s.host.subs = slices.DeleteFunc(s.host.subs, func(x *Subscription) bool { return x == s })
}
