package sim

import (
	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/read/readers"
)

// Subscription is a reader at a peer, with the same rules as a subscription of package node. It gets the peer's own messages
// too, and no transient ones.
type Subscription struct {
	host   *Host
	log    *journal.Log // of its run
	reader *readers.Reader
	taken  []journal.Message
	notify func() // called after each fill; it may be nil
}

// Subscribe begins a subscription at a running peer: behind a position, or from now on if that is empty.
func (h *Host) Subscribe(position string) (*Subscription, error) {
	if position == "" {
		return h.subscribe(readers.Options{}), nil
	}
	return h.resume(position, readers.Options{})
}

// SubscribeHistory begins a subscription at a running peer with all that is kept.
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
	options.Own = true
	options.Resumable = true
	options.NoTransient = true
	s := &Subscription{host: h, log: h.mesh.Log(), reader: readers.Open(h.mesh.Log(), h.local(), h.mesh.Self(), options)}
	h.subs.Add(s.reader, s)
	h.perform()
	return s
}

// fillSubscriptions spares none, since the judges want to know at once.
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

// Take returns the messages that have come since the last call. They are good until the next call.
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
		// A caller that is not notified of later pages gets them now.
		if !more && (s.notify != nil || !s.host.storage.hurryFetch()) {
			return s.taken
		}
	}
}

// Position is the text with which another subscription goes on behind what was taken.
func (s *Subscription) Position() string {
	s.reader.Settle()
	return s.reader.Position(s.host.local())
}

// Missed is how many messages were gone before they could be read.
func (s *Subscription) Missed() uint64 { return s.reader.Losses().Missed }

// Gaps is how often messages may have been gone, and their number was unknown.
func (s *Subscription) Gaps() uint64 { return s.reader.Losses().Gaps }

// Close ends the subscription.
func (s *Subscription) Close() { s.host.subs.Remove(s.reader) }
