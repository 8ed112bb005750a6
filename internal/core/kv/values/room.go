package values

import "cmp"

// SetLimits sets the table's size limits in bytes. The argument sets is the total size beyond which this peer refuses to set
// values itself. The argument holds is the minimum total size that the table accepts from other peers. Call SetLimits before
// the table is used.
func (t *Table) SetLimits(sets, holds int) {
	t.configuredLimit = sets
	t.limit = sets
	t.acceptLimit = max(2*sets, holds, minBytes)
}

// Holds returns how many bytes of values the table accepts from other peers.
func (t *Table) Holds() int { return t.acceptLimit }

// HeldBeside returns how many bytes of values a peer accepts from other peers if it reports no capacity. That capacity
// follows from logBytes, the size limit of its log.
func HeldBeside(logBytes int) int { return NewTable(logBytes).acceptLimit }

// sharedReserve is how many bytes Fit leaves free in the smallest table of any peer. The space is for gateways' records, such
// as MQTT sessions, and for writes that other peers make at the same time.
const sharedReserve = 2 << 20

// Fit lowers the table's limit, so that this peer sets no values that the mesh's smallest table could not hold. smallest is the
// capacity of that table in bytes.
func (t *Table) Fit(smallest int) {
	t.configuredLimit = cmp.Or(t.configuredLimit, t.limit)
	t.limit = min(t.configuredLimit, smallest-sharedReserve)
	t.smallest = smallest
}
