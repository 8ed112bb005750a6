package rounds

import (
	"slices"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/planted"
	"hearsay/internal/core/wire"
)

// This file decides which values are early, and for how long. Package values explains the term.

const (
	// noteEarly says that the next VALUE is early at the sender. The sender lacks the message, so its
	// high-water marks cannot show that the message is in flight.
	noteEarly wire.NoteKind = "early"
	// releaseEvery is how often the peer checks whether the messages of early values may still arrive.
	releaseEvery = 50 * time.Millisecond
)

// earlyValues lists the early values of the table, and those that were early at the last check.
type earlyValues struct {
	list      []earlyValue
	releaseAt time.Duration
}

// earlyValue is the wait for the message that set a value.
type earlyValue struct {
	topic   string
	stamp   values.Stamp
	since   time.Duration
	distant bool // The message may be in flight although no neighbor has it yet.
}

// markIfEarly is called for a value that has entered the table without its message.
func (r *Rounds) markIfEarly(v *values.Value, distant bool) {
	e := earlyValue{topic: v.Topic, stamp: v.Stamp, since: r.now, distant: distant}
	if r.isInFlight(e) && !planted.On(planted.OvertakeLog) && r.table.MarkEarly(v) {
		r.early.list = append(r.early.list, e)
	}
}

// markRestored finds the saved values that were early when the peer stopped.
func (r *Rounds) markRestored() {
	for _, v := range r.table.Since(0) {
		if !v.Replaced && r.broadcast.Approaches(v.Origin, v.Seq, longAgo) {
			r.markIfEarly(v, true)
		}
	}
}

func (r *Rounds) isInFlight(e earlyValue) bool {
	since := r.now - progressTimeout
	if e.since > since {
		return e.distant || r.broadcast.Expects(e.stamp.Origin, e.stamp.Seq, longAgo)
	}
	if e.distant && r.broadcast.Approaches(e.stamp.Origin, e.stamp.Seq, since) {
		return true
	}
	return r.broadcast.Expects(e.stamp.Origin, e.stamp.Seq, since)
}

// releaseEarly releases the early values whose messages are no longer in flight.
func (r *Rounds) releaseEarly() {
	k := &r.early
	if len(k.list) > 0 && r.now >= k.releaseAt {
		k.releaseAt = r.now + releaseEvery
		k.list = slices.DeleteFunc(k.list, r.settle)
	}
	if len(k.list) == 0 {
		k.list = nil
		return
	}
	r.reached(k.releaseAt)
}

// settle ends the wait e if it can, and reports whether it has ended.
func (r *Rounds) settle(e earlyValue) bool {
	v := r.table.Get(e.topic)
	if v == nil || !v.Early || !v.SameMessage(e.stamp) {
		return true
	}
	if r.isInFlight(e) {
		return false
	}
	r.table.Release(v)
	return true
}
