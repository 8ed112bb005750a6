package sim

import (
	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/read/readers"
)

// Subscription is a reader at a peer, with the same rules as a subscription of package node. It also gets the peer's
// own messages, or with Options.OwnHistory the earlier ones. It gets no transient messages.
type Subscription struct {
	host   *Host
	log    *journal.Log // The log of the run in which the subscription started.
	reader *readers.Reader
	taken  []journal.Message
	notify func() // If it is not nil, it is called after each fill.
}

// Subscribe starts a subscription at a running peer. The subscription resumes after the given position. If the position
// is empty, the subscription gets new messages only.
func (h *Host) Subscribe(position string) (*Subscription, error) {
	if position == "" {
		return h.subscribe(readers.Options{}), nil
	}
	return h.resume(position, readers.Options{})
}

// SubscribeHistory starts a subscription at a running peer, beginning with all retained messages.
func (h *Host) SubscribeHistory() *Subscription { return h.subscribe(readers.Options{History: true}) }

func (h *Host) resume(position string, options readers.Options) (*Subscription, error) {
	p, err := journal.ParsePosition(position)
	if err != nil {
		return nil, err
	}
	options.From = &p
	return h.subscribe(options), nil
}

func (h *Host) subscribe(options readers.Options) *Subscription {
	options.Own = !options.OwnHistory
	options.Resumable = true
	options.NoTransient = true
	s := &Subscription{host: h, log: h.mesh.Log(), reader: readers.Open(h.mesh.Log(), h.local(), h.mesh.Self(), options)}
	h.subs.Add(s.reader, s)
	h.perform()
	return s
}

// fillSubscriptions fills every subscription in every turn, because the judges must see each delivery immediately.
func (h *Host) fillSubscriptions() {
	if len(h.subs.All()) > 0 {
		h.subs.StopSparing()
		h.subs.Turn(h.mesh.Log(), h.local, (*Subscription).fill)
	}
}

func (s *Subscription) fill() {
	s.reader.Fill(s.log)
	if s.notify != nil {
		s.notify()
	}
}

// Take returns the messages that have arrived since the last call. They are valid until the next call.
func (s *Subscription) Take() []journal.Message {
	s.taken = s.taken[:0]
	for r := s.reader; ; r.Fill(s.log) {
		more := r.Take()
		s.taken = append(s.taken, r.Rest()...)
		r.Give(len(r.Rest()))
		r.Release()
		if s.host.running() {
			s.host.storage.fetch()
		}
		// A caller without notify would not learn of later disk reads, so complete those reads now.
		if !more && (s.notify != nil || !s.host.storage.hurryFetch()) {
			return s.taken
		}
	}
}

// Position returns the position from which another subscription can resume after the messages taken so far.
func (s *Subscription) Position() string {
	s.reader.Settle()
	return s.reader.Position(s.host.local())
}

// Missed returns how many messages were lost before the subscription could read them.
func (s *Subscription) Missed() uint64 { return s.reader.Losses().Missed }

// Gaps returns how many times an unknown number of messages may have been lost.
func (s *Subscription) Gaps() uint64 { return s.reader.Losses().Gaps }

// hasHoles reports whether a read with an end, which it has reached, fails as `listen --until` does.
func (s *Subscription) hasHoles() bool { return s.reader.Incomplete().IsFault() || s.Missed() > 0 }

// Close ends the subscription.
func (s *Subscription) Close() { s.host.subs.Remove(s.reader) }
