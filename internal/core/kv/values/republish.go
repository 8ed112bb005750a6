package values

import (
	"time"

	"hearsay/internal/core/wire"
)

// Peers of older releases do not compare tables, so they get values only from the log. A peer with such a neighbor therefore
// republishes each value before the log evicts it. The republished message is called a copy, and has the stamp of the original.
// Package mesh decides when to republish. This file tracks which values are due.

// DeletionLife is how long release 0.3.0 remembers a deletion. Older deletions are not republished.
const DeletionLife = 100 * 24 * time.Hour

// republishState is the table's state for republishing values to neighbors of older releases.
type republishState struct {
	traffic uint64        // the total bytes added to the log, not counting republished values
	oldest  time.Duration // no value was last published or republished before this time
	orphans bool          // the log has forgotten a publisher whose messages contain values

	transient bool // some value arrived as a transient message, which older peers do not receive

	values, deletions uint64 // the digests that release 0.3.0 compares
}

// count toggles v in the XOR digests: the first call adds v, and a second call removes it. An expired value goes into c.values,
// not c.deletions, because release 0.3.0 computes the digests that way. hash is that of v's stamp.
func (c *republishState) count(v *Value, hash uint64) {
	if s := v.Stamp; s.Expired {
		s.Expired = false
		hash = s.hash()
	}
	if v.Deleted() && !v.Expired {
		c.deletions ^= hash
	} else {
		c.values ^= hash
	}
}

// Digests returns the two digests that release 0.3.0 compares: one of the values, and one of the deletions.
func (t *Table) Digests() (values, deletions uint64) {
	return t.republish.values, t.republish.deletions
}

// HadTransient reports whether any value has arrived as a transient message.
func (t *Table) HadTransient() bool { return t.republish.transient }

// Carrier identifies the publisher of a log message that contains a value, by that publisher's slot and serial number in the
// log. The zero Carrier means that no log message contains the value.
type Carrier struct{ Slot, Serial uint32 }

// carriage describes the newest log message that contains a value: either the message that set the value, or a republished
// copy.
type carriage struct {
	by      Carrier
	at      time.Duration // when the message was published
	traffic uint64        // the value of republishState.traffic when the message arrived
}

// Horizon defines which values must be republished. A value is due if it meets any of the conditions.
type Horizon struct {
	// ByAge selects the values that last appeared in the log at or before this time.
	ByAge time.Duration
	// ByBytes selects the values that are close to eviction because the log is filling up. Such a value last appeared in the
	// log at or before this time, and at least Bytes/4 bytes of other messages have arrived since.
	ByBytes time.Duration
	// Bytes is the size of the part of the log that is newer than ByBytes.
	Bytes int
	// Serves reports whether the log still sends a publisher's messages to other peers. If not, the values in those messages
	// must be republished.
	Serves func(Carrier) bool
}

// Due is a snapshot of the values that must be republished.
type Due struct {
	values []dueValue
}

type dueValue struct {
	*Value
	wasCarriedAt time.Duration
}

// Len returns an upper bound for the number of values that remain to be republished.
func (d *Due) Len() int { return len(d.values) }

// AddTraffic counts bytes that were added to the log, other than republished values. Traffic returns the total.
func (t *Table) AddTraffic(bytes int) { t.republish.traffic += uint64(bytes) }
func (t *Table) Traffic() uint64      { return t.republish.traffic }

// Carried records that the log has a message that contains the value v: the original or a republished copy. by is the message's
// publisher. Carried reports whether this is the newest such message.
func (t *Table) Carried(v *Value, by Carrier, published time.Duration) bool {
	if published < v.carried.at {
		return false
	}
	v.carried = carriage{by, published, t.republish.traffic}
	t.republish.oldest = min(t.republish.oldest, published)
	return true
}

// Orphaned records that the log has forgotten a publisher whose messages contain values. Other peers can no longer get those
// messages, so the next call of Due checks every value.
func (t *Table) Orphaned() { t.republish.orphans = true }

// OldestCarried returns a time t such that each value was last published or republished at t or later. It returns false if the
// table is empty.
func (t *Table) OldestCarried() (time.Duration, bool) {
	if t.republish.orphans {
		return longAgo, t.Len() > 0
	}
	return t.republish.oldest, t.Len() > 0
}

// Due lists the values that must be republished now.
func (t *Table) Due(now time.Duration, h Horizon) Due {
	c := &t.republish
	var due Due
	horizon := max(h.ByAge, h.ByBytes)
	if !c.orphans && c.oldest > horizon {
		return due
	}
	c.orphans = false
	c.oldest = never
	for _, v := range t.changes {
		if v.Replaced || v.Early || v.isExempt() || v.Deleted() && now-v.Published > DeletionLife {
			continue
		}
		// c.traffic excludes republished values. Otherwise, with a large table, republishing some values would make the others
		// due, and republishing would never end.
		pushedOut := v.carried.at <= h.ByBytes && c.traffic-v.carried.traffic >= uint64(h.Bytes/4)
		if v.carried.at <= h.ByAge || pushedOut || !h.Serves(v.carried.by) {
			due.values = append(due.values, dueValue{v, v.carried.at})
		} else {
			c.oldest = min(c.oldest, v.carried.at)
		}
	}
	if len(due.values) > 0 { // the values remain due until their copies are in the log
		c.oldest = min(c.oldest, horizon)
	}
	return due
}

// AppendDue appends to b the message body that republishes the next value in due. The caller must still call wire.Sealer.Seal
// on the body. AppendDue skips values that have changed, or that another peer has republished, since due was made. It returns
// false when no value is left.
func (t *Table) AppendDue(b []byte, now time.Duration, due *Due) ([]byte, bool) {
	for len(due.values) > 0 {
		v := due.values[0]
		due.values = due.values[1:]
		if v.Replaced || v.carried.at != v.wasCarriedAt {
			continue
		}
		body := v.AppendCopy(b, now)
		if len(body)-len(b) > wire.MaxBody { // the value is too large for the extra fields of a copy
			continue
		}
		t.stats.Copied++
		return body, true
	}
	due.values = nil
	return b, false
}
