package values

import (
	"errors"
	"fmt"
	"time"

	"hearsay/peer/planted"
	"hearsay/peer/wire"
)

const (
	// MaxValues is how many topics may have a value, and logShare of the log's limit is how many bytes these may take. At either
	// limit a peer refuses to set more.
	MaxValues = 100_000
	logShare  = 4
	// Other peers may have accepted more, in a partition or with a larger log. So the table takes up to twice the limits from
	// them, and at least minBytes. Beyond that it drops what grows, which Stats.Dropped counts.
	minBytes = 32 << 20
)

// ErrFull is what the errors of NextVersion wrap.
var ErrFull = errors.New("the table of kept values is full")

// Limit is how many bytes the values may have before this peer refuses to set more.
func (t *Table) Limit() int { return t.limit }

// Restore runs a function that offers what a disk has saved. The table takes all of that, whatever its limits are now, and keeps
// room for changes.
func (t *Table) Restore(offer func()) {
	t.restoring = true
	offer()
	t.restoring = false
	t.ceiling = max(t.ceiling, t.stats.Bytes+t.limit)
}

// admits reports whether the table takes a value that beats its own.
func (t *Table) admits(v *Value) bool {
	if v.Deleted() || t.restoring {
		return true
	}
	count, size := t.sizeWith(v.Topic, v.weight)
	fits := count <= 2*MaxValues && size <= t.ceiling
	if fits || size <= t.stats.Bytes {
		return true
	}
	t.stats.Dropped++
	return false
}

// sizeWith is how many values there are, and how large, if a topic gets one of the given weight.
func (t *Table) sizeWith(topic string, weight int) (count, size int) {
	if old := t.byTopic[topic]; old != nil && !old.Deleted() {
		return t.stats.Count, t.stats.Bytes - old.weight + weight
	}
	return t.stats.Count + 1, t.stats.Bytes + weight
}

// NextVersion returns the version of a text of the given size that is set now. The error says that the table has no room. A value
// that does not grow, or a deletion, always has.
//
// The version is the wall clock in milliseconds, and at least the known value's version plus its age. So it beats that value
// whatever the clocks say, and of two peers that replace the same value the later one wins. In doubt the age is too low, or
// versions would run ahead of clocks that are right.
func (t *Table) NextVersion(now time.Duration, wall time.Time, h *wire.Head, text int) (uint64, error) {
	if err := t.checkRoom(h, text); err != nil {
		t.stats.Refused++
		return 0, err
	}
	version := max(uint64(max(wall.UnixMilli(), 0)), t.floor+1)
	if old := t.byTopic[h.Topic]; old != nil && !planted.On(planted.VersionByClock) {
		age := max((now - old.setBy).Milliseconds(), 1)
		version = max(version, old.Version+uint64(age))
	}
	return min(version, wire.MaxVersion), nil
}

func (t *Table) checkRoom(h *wire.Head, text int) error {
	count, size := t.sizeWith(h.Topic, weigh(h, text))
	switch {
	case text == 0:
		return nil
	case isRoster(h.Topic, text):
		return t.checkRosterRoom(h.Topic)
	case count > t.stats.Count && count-t.roster.count > MaxValues:
		return fmt.Errorf("%w: the limit is %d topics: delete values", ErrFull, MaxValues)
	case size > t.stats.Bytes && size-t.roster.bytes > t.limit:
		return t.errNoBytes()
	}
	return nil
}
