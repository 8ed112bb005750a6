package values

import (
	"cmp"
	"fmt"
)

// SetLimits says how many bytes of values this peer sets, and how many it holds at least. It is called before the table is used.
func (t *Table) SetLimits(sets, holds int) {
	t.own = sets
	t.limit = sets
	t.ceiling = max(2*sets, holds, minBytes)
}

// Holds is how many bytes of values the table takes from other peers.
func (t *Table) Holds() int { return t.ceiling }

// HeldBeside is Holds at a peer before release 0.5.0, whose log has so many bytes.
func HeldBeside(logBytes int) int { return NewTable(logBytes).ceiling }

// sharedReserve of the smallest table is left to the records of gateways, and to writes that cross.
const sharedReserve = 2 << 20

// Fit has the table refuse what the smallest table in the mesh, which holds so many bytes, could not take.
func (t *Table) Fit(smallest int) {
	t.own = cmp.Or(t.own, t.limit)
	t.limit = min(t.own, smallest-sharedReserve)
	t.smallest = smallest
}

// errNoBytes is the refusal at the limit of bytes.
func (t *Table) errNoBytes() error {
	if t.limit < t.own {
		return fmt.Errorf("%w: the limit is %d bytes, since another peer can hold no more: upgrade that peer or raise its --value-bytes, or delete values", ErrFull, t.limit)
	}
	return fmt.Errorf("%w: the limit is %d bytes: raise --value-bytes on all peers, or delete values", ErrFull, t.limit)
}
