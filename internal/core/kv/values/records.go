package values

import (
	"cmp"
	"fmt"

	"hearsay/internal/core/wire"
)

// This file supports the internal records of gateways, such as the MQTT server's sessions.

const (
	// UrgentHeader marks a hidden value that each peer saves to disk within about a second, although no saved log contains it.
	UrgentHeader = "save-soon"
	// Records that keep clients online may exceed the table's limits by a reserve. The reserve is 1/reserveShare of each limit,
	// and at least minReserve bytes.
	reserveShare = 4
	minReserve   = 1 << 20
)

// Header returns the value of the first header with a key, or the empty string.
func Header(headers []wire.Header, key string) string {
	for _, h := range headers {
		if h.Key == key {
			return h.Value
		}
	}
	return ""
}

// Urgent returns the revision of the last change that should be saved to disk soon.
func (t *Table) Urgent() uint64 { return max(t.urgent, t.unlogged) }

// CheckReserve returns an error if a value does not fit into the table even with the reserve. text is the payload's size.
func (t *Table) CheckReserve(h *wire.Head, text int) error {
	count, size := t.sizeWith(h.Topic, weigh(h, text))
	tooMany := count > t.stats.Count && count > MaxValues+MaxValues/reserveShare
	tooLarge := size > t.stats.Bytes && size > min(t.Limit()+max(t.Limit()/reserveShare, minReserve), cmp.Or(t.smallest, t.acceptLimit))
	if text == 0 || !tooMany && !tooLarge {
		return nil
	}
	t.stats.Refused++
	return fmt.Errorf("%w, and its reserve is full too: delete values", ErrFull)
}

// Backdate declares that this peer's next value with the given version is meant to lose to other writes. Its loss is then not
// reported as a sign of a wrong clock.
func (t *Table) Backdate(version uint64) { t.backdated = version }
