package journal

import (
	"slices"

	"hearsay/peer/internal/rounds"
	"hearsay/peer/internal/valuefile"
	"hearsay/peer/internal/values"
	"hearsay/peer/wire"
)

// This file feeds the table of kept values, which package values has. Every body that enters the log is offered to it.

const (
	// MaxValues is how many topics may have a value.
	MaxValues = values.MaxValues
	// DeletionLife is how long a deletion is remembered at least, while there are no more than 100,000.
	DeletionLife = values.DeletionLife
)

// ErrTooManyValues is what the errors of NextVersion wrap.
var ErrTooManyValues = values.ErrFull

// ValueState says whether a peer's values may be read.
type ValueState string

// The states of a table.
const (
	// ValuesComplete means that the peer has all that a neighbor with a complete table had, or was the first of its mesh.
	ValuesComplete = ValueState(rounds.Complete)
	// ValuesAlone means that the peer has no neighbor. It answers with what it has, and others may know more.
	ValuesAlone = ValueState(rounds.Alone)
	// ValuesLoading means that other peers have values which have yet to come.
	ValuesLoading = ValueState(rounds.Loading)
	// ValuesOverflowed means that other peers have values for which the table has no room.
	ValuesOverflowed = ValueState(rounds.Overflowed)
)

// ValueStats counts kept values.
type ValueStats struct {
	Count      int    `json:"count"`       // Topics that have a value
	Deletions  int    `json:"deletions"`   // Topics whose deletion is remembered
	Bytes      int    `json:"bytes"`       // Size of the values
	Limit      int    `json:"limit_bytes"` // Size beyond which this peer refuses to set more
	Copied     uint64 `json:"copied"`      // Copies that this peer has published for neighbors of earlier releases. They count in messages too
	Superseded uint64 `json:"superseded"`  // Kept messages that came after a newer value of their topic
	Refused    uint64 `json:"refused"`     // Values that this peer refused to set, at a limit
	Dropped    uint64 `json:"dropped"`     // Values of other peers for which it had no room. It then lacks them
	Forgotten  uint64 `json:"forgotten"`   // Deletions that are no longer remembered, at their limit
	Overruled  uint64 `json:"overruled"`   // Its own values that lost to one that was set earlier. A clock is wrong
	Expired    uint64 `json:"expired"`     // Values whose time to live has ended

	// A log alone leaves these zero.
	State    ValueState `json:"state,omitempty"` // complete; alone: it has no neighbor, and answers with what it has; loading: values have yet to come; overflowed: it has no room for them
	Rounds   uint64     `json:"rounds"`          // Times that it has asked a neighbor for values that differ
	Received uint64     `json:"received"`        // Values that came in answer
	Sent     uint64     `json:"sent"`            // Values that it sent when asked
}

// keptValues feeds the table of values from the messages that enter the log and from the disk, and turns values into messages
// again. It knows no reader.
type keptValues struct {
	table     *values.Table     // a lane shares that of its log
	clock     *logClock         // dates the values
	feeder    *valuefile.Feeder // feeds the files of values; nil unless the log was restored
	transient bool              // it belongs to a lane, whose messages carry no value for other peers
}

// Version orders the values and deletions of one topic: of two, the one whose text is greater wins, at every peer. It is opaque
// otherwise, and empty for a message that is not kept.
func (m *Message) Version() string {
	if m.version == 0 {
		return ""
	}
	return values.Stamp{Version: m.version, Origin: m.Origin, Seq: m.Seq, Expired: m.expired}.String()
}

// shownAt is the place of the first message that shows v to readers.
func shownAt(v *values.Value) Place { return Place{uint32(v.ShownAt >> 32), uint32(v.ShownAt)} }

// messageOf is the message that set a value.
func (k *keptValues) messageOf(v *values.Value) Message {
	m := Message{
		Origin: v.Origin, Seq: v.Seq, Name: v.Name, Hops: v.Hops, Context: v.Context,
		Text: v.Text, Topic: v.Topic, Headers: v.Headers, Kept: true, key: v.Key, version: v.Version, expired: v.Expired,
	}
	if !v.Expired {
		m.TTL = v.TTL
	}
	k.clock.dateMessage(&m, v.Published)
	return m
}

// admit finds the head of a message that enters the log, and offers a kept value to the table.
func (k *keptValues) admit(o *Origin, e *Entry, p Place, m *wire.Msg) {
	size := o.sealer.HeadLen(m.Body, m.Seq)
	if size == 0 || wire.SimpleTopic(m.Body[:size]) != nil {
		e.head = uint16(size)
		k.addTraffic(m)
		return
	}
	h, ok := wire.ParseHead(m.Body[:size])
	if h.Of.Seq == 0 {
		k.addTraffic(m)
	}
	if !ok {
		return
	}
	e.head = uint16(size)
	e.Flags |= parsed
	if h.Version == 0 {
		return
	}
	a := values.Arrival{Head: &h, Text: m.Body[size:], Origin: o.ID, Seq: m.Seq, Name: o.Name, Published: e.guess(), Hops: int(e.Hops), Own: o.Own}
	if h.Of.Seq == 0 {
		a.Context = m.Context
	}
	a.Transient = k.transient
	v := k.table.Offer(k.clock.now(), &a)
	if v == nil || k.transient {
		return
	}
	if k.table.Carried(v, values.Carrier{Slot: uint32(o.Slot), Serial: o.serial}, e.Published) {
		o.carries = true
	}
	if v.ShownAt == 0 && e.Flags&Late == 0 {
		v.ShownAt = uint64(p.chunk)<<32 | uint64(p.Index)
	}
}

// addTraffic counts a message that pushes those with values toward the end of the log.
func (k *keptValues) addTraffic(m *wire.Msg) {
	if !k.transient {
		k.table.AddTraffic(len(m.Body) + EntryBytes)
	}
}

// matching returns the values of the topics that match a filter, or all without filters.
func (k *keptValues) matching(filters []wire.Filter) []Message {
	var list []Message
	add := func(v *values.Value) {
		if v != nil && !v.Deleted() {
			list = append(list, k.messageOf(v))
			list[len(list)-1].Current = true
		}
	}
	if len(filters) == 1 && wire.CheckTopic(filters[0].String()) == nil { // it has no wildcard
		add(k.table.Get(filters[0].String()))
		return list
	}
	for _, v := range k.table.Since(0) {
		if !v.Replaced && matches(filters, v.Topic, v.Hidden) {
			add(v)
		}
	}
	return list
}

// matchingMany returns the values of the topics that match one of any number of filters.
func (k *keptValues) matchingMany(filters []wire.Filter) (list []Message) {
	add := func(v *values.Value) {
		if v != nil && !v.Deleted() {
			list = append(list, k.messageOf(v))
			list[len(list)-1].Current = true
		}
	}
	hasWildcard := func(f wire.Filter) bool { return wire.CheckTopic(f.String()) != nil }
	scan := slices.ContainsFunc(filters, hasWildcard)
	set := newFilterSet()
	for _, f := range filters {
		if set.Add(f) && !scan {
			add(k.table.Get(f.String()))
		}
	}
	if !scan {
		return list
	}
	for _, v := range k.table.Since(0) {
		if !v.Replaced && set.match(v.Topic) {
			add(v)
		}
	}
	return list
}

// stats counts the table.
func (k *keptValues) stats() ValueStats {
	s := k.table.Stats()
	return ValueStats{
		Count: s.Count, Deletions: s.Deletions, Bytes: s.Bytes, Limit: k.table.Limit(),
		Copied: s.Copied, Superseded: s.Superseded, Refused: s.Refused, Dropped: s.Dropped,
		Forgotten: s.Forgotten, Overruled: s.Overruled, Expired: s.Expired,
	}
}

// forgotten is a version above that of each deletion that the table has forgotten, or empty.
func (k *keptValues) forgotten() string {
	if k.table.Floor() == 0 {
		return ""
	}
	return values.Stamp{Version: k.table.Floor() + 1}.String()
}

// replacedBy is the ID of the value or deletion that wins against a kept message, or empty.
func (k *keptValues) replacedBy(h *wire.Head, origin wire.Origin, seq uint64) string {
	v := k.table.Get(h.Topic)
	if v == nil || !v.Beats(values.StampOf(h, origin, seq)) {
		return ""
	}
	return wire.MessageID(v.Origin, v.Seq)
}
