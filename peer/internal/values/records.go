package values

import (
	"cmp"
	"fmt"

	"hearsay/peer/wire"
)

// This file has what a gateway needs for its own records, such as sessions.

const (
	// UrgentHeader marks a hidden value that each disk saves within about a second, although it is in no saved log.
	UrgentHeader = "save-soon"
	// reserveShare of the limits, and at least minReserve bytes, may be taken beyond them by what keeps clients online.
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

// Urgent is the revision of the last change that the disk should save soon.
func (t *Table) Urgent() uint64 { return max(t.urgent, t.unlogged) }

// CheckReserve says why even the reserve has no room for a text of the given size.
func (t *Table) CheckReserve(h *wire.Head, text int) error {
	count, size := t.sizeWith(h.Topic, weigh(h, text))
	tooMany := count > t.stats.Count && count > MaxValues+MaxValues/reserveShare
	tooLarge := size > t.stats.Bytes && size > min(t.Limit()+max(t.Limit()/reserveShare, minReserve), cmp.Or(t.smallest, t.ceiling))
	if text == 0 || !tooMany && !tooLarge {
		return nil
	}
	t.stats.Refused++
	return fmt.Errorf("%w, and so is its reserve: delete values", ErrFull)
}

// Backdate says that the next value of this peer with a version is meant to lose to later ones, so that no clock is blamed.
func (t *Table) Backdate(version uint64) { t.backdated = version }
