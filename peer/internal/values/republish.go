package values

import (
	"time"

	"hearsay/peer/wire"
)

// A peer of an earlier release has no rounds: it gets values only from the log. So beside such a neighbor a peer publishes a copy
// of each value before the log loses it, with the stamp of the first message. Package mesh decides when; this file knows which
// values are due.

// DeletionLife is how long release 0.3.0 remembers a deletion. Older ones are not copied.
const DeletionLife = 100 * 24 * time.Hour

// copies is what the table knows of the log that carries its values.
type copies struct {
	traffic uint64        // bytes that the log has taken, without copies
	oldest  time.Duration // no value was carried before
	orphans bool          // the log may no longer serve the carriers of some values

	transient bool // some value has come as a transient message, which those peers do not get

	values, deletions uint64 // the digests that release 0.3.0 compares
}

// count adds a value to the digests, or takes it out. To release 0.3.0 an expired value is still a value.
func (c *copies) count(v *Value) {
	s := v.Stamp
	s.Expired = false
	if v.Deleted() && !v.Expired {
		c.deletions ^= s.hash()
	} else {
		c.values ^= s.hash()
	}
}

// Digests are those of release 0.3.0: of the values, and of the deletions.
func (t *Table) Digests() (values, deletions uint64) { return t.copies.values, t.copies.deletions }

// HadTransient reports whether some value has come as a transient message.
func (t *Table) HadTransient() bool { return t.copies.transient }

// Carrier is the log's name for the origin of a message. The zero value is one that the log does not serve.
type Carrier struct{ Slot, Serial uint32 }

// carriage is the newest message of the log that has a value.
type carriage struct {
	by      Carrier
	at      time.Duration // when it was published
	traffic uint64        // copies.traffic when it came
}

// Horizon says which values are due for a copy.
type Horizon struct {
	ByAge   time.Duration      // those that were last carried then, or before
	ByBytes time.Duration      // likewise, if a quarter of Bytes of other traffic has come since
	Bytes   int                // how much of the log follows ByBytes
	Serves  func(Carrier) bool // and those whose carrier the log no longer gives to other peers
}

// Due is a list of values that were due for a copy when it was made.
type Due struct {
	values []dueValue
}

type dueValue struct {
	*Value
	wasCarriedAt time.Duration
}

// Len is how many values are left, at most.
func (d *Due) Len() int { return len(d.values) }

// AddTraffic counts bytes that the log has taken, other than copies. Traffic is their sum.
func (t *Table) AddTraffic(bytes int) { t.copies.traffic += uint64(bytes) }
func (t *Table) Traffic() uint64      { return t.copies.traffic }

// Carried notes that a message of the log has v. It reports whether that is the newest one.
func (t *Table) Carried(v *Value, by Carrier, published time.Duration) bool {
	if published < v.carried.at {
		return false
	}
	v.carried = carriage{by, published, t.copies.traffic}
	t.copies.oldest = min(t.copies.oldest, published)
	return true
}

// Orphaned notes that the log no longer serves a carrier.
func (t *Table) Orphaned() { t.copies.orphans = true }

// OldestCarried is a time since which every value was carried. It reports false if there are no values.
func (t *Table) OldestCarried() (time.Duration, bool) {
	if t.copies.orphans {
		return longAgo, t.Len() > 0
	}
	return t.copies.oldest, t.Len() > 0
}

// Due lists the values that are due.
func (t *Table) Due(now time.Duration, h Horizon) Due {
	c := &t.copies
	var due Due
	horizon := max(h.ByAge, h.ByBytes)
	if !c.orphans && c.oldest > horizon {
		return due
	}
	c.orphans = false
	c.oldest = never
	for _, v := range t.changes {
		if v.Replaced || v.isRoster() || v.Deleted() && now-v.Published > DeletionLife {
			continue
		}
		// Only other traffic counts. Otherwise the copies of a large table would push each other out, for ever.
		pushedOut := v.carried.at <= h.ByBytes && c.traffic-v.carried.traffic >= uint64(h.Bytes/4)
		if v.carried.at <= h.ByAge || pushedOut || !h.Serves(v.carried.by) {
			due.values = append(due.values, dueValue{v, v.carried.at})
		} else {
			c.oldest = min(c.oldest, v.carried.at)
		}
	}
	if len(due.values) > 0 { // they stay due until a copy has come
		c.oldest = min(c.oldest, horizon)
	}
	return due
}

// AppendDue appends the body of the next copy, which is yet to be sealed. It passes over values that have changed, or that
// another peer has copied meanwhile. It reports false when none is left.
func (t *Table) AppendDue(b []byte, now time.Duration, due *Due) ([]byte, bool) {
	for len(due.values) > 0 {
		v := due.values[0]
		due.values = due.values[1:]
		if v.Replaced || v.carried.at != v.wasCarriedAt {
			continue
		}
		body := v.AppendCopy(b, now)
		if len(body)-len(b) > wire.MaxBody { // its publisher has left no wire.KeptRoom
			continue
		}
		t.stats.Copied++
		return body, true
	}
	due.values = nil
	return b, false
}
