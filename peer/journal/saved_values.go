package journal

import (
	"bytes"
	"maps"
	"slices"
	"time"

	"hearsay/internal/segment"
	"hearsay/peer/internal/loss"
	"hearsay/peer/internal/valuefile"
	"hearsay/peer/internal/values"
	"hearsay/peer/wire"
)

// savedValues is what the files of values have.
type savedValues struct {
	winners map[string]savedValue // by topic
	floor   uint64
}

// savedValue is the message that set a value.
type savedValue struct {
	Record
	stamp values.Stamp
}

// AddValue takes a record from the files of values, and keeps none of its memory. It ignores one that sets no value.
func (s *Saved) AddValue(r *Record) {
	if r.Note {
		s.values.floor = max(s.values.floor, valuefile.FloorOf(r.Body))
		return
	}
	s.values.add(r)
}

func (s *savedValues) add(r *Record) {
	head, size := keptHead(r.Origin, r.Seq, r.Body)
	if size == 0 || r.Seq == 0 || r.Seq > wire.MaxSeq || len(r.Body)-size+headSize(&head) > wire.MaxBody {
		return // a neighbor would refuse it
	}
	stamp := values.StampOf(&head, r.Origin, r.Seq)
	stamp.Expired = head.TTL > 0 && size == len(r.Body)
	if best, known := s.winners[head.Topic]; known && !stamp.Beats(best.stamp) {
		return
	}
	if s.winners == nil {
		s.winners = map[string]savedValue{}
	}
	v := savedValue{*r, stamp}
	v.Published = r.Published.Add(-r.Held)
	v.Body = bytes.Clone(r.Body)
	if wire.CheckName(r.Name) != nil {
		v.Name = wire.SanitizeName(r.Name)
	}
	s.winners[head.Topic] = v
}

// headSize is how much of a message a parsed head takes at least.
func headSize(h *wire.Head) int {
	size, _ := h.Check() // the parser has checked it
	return size
}

// restore offers the table what the files of values have, and starts their cursor behind that.
func (k *keptValues) restore(saved *savedValues) {
	k.table.RaiseFloor(saved.floor)
	k.offerSaved(saved, true)
	k.feeder = valuefile.NewFeeder(k.table, k.clock.started, k.table.Revision(), saved.floor)
}

// offerSaved offers the table values from their own files, or from the log's.
func (k *keptValues) offerSaved(saved *savedValues, ownFiles bool) {
	for _, topic := range slices.Sorted(maps.Keys(saved.winners)) {
		v := saved.winners[topic]
		delete(saved.winners, topic)
		published := min(loss.Bounded(v.Published.Sub(k.clock.started)), -time.Millisecond)
		a := values.Arrival{Origin: v.Origin, Seq: v.Seq, Name: v.Name, Published: published, Context: v.Context, Saved: ownFiles}
		k.offerUnkept(&a, v.Body)
	}
}

// keptHead returns the head of a kept message and its size, which is 0 for any other message.
func keptHead(origin wire.Origin, seq uint64, body []byte) (wire.Head, int) {
	if !segment.MayKeep(body) {
		return wire.Head{}, 0
	}
	size := wire.NewSealer(origin).HeadLen(body, seq)
	head, ok := wire.ParseHead(body[:size])
	if !ok || head.Version == 0 {
		return wire.Head{}, 0
	}
	return head, size
}

// offerUnkept offers the table a saved message that the log does not keep.
func (k *keptValues) offerUnkept(a *values.Arrival, body []byte) {
	head, size := keptHead(a.Origin, a.Seq, body)
	if size == 0 {
		return
	}
	a.Head = &head
	a.Text = body[size:]
	a.Hops = restoredHops
	a.Unlogged = true
	k.table.Offer(k.clock.now(), a)
}
