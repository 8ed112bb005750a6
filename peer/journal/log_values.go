package journal

import (
	"time"

	"hearsay/peer/internal/valuefile"
	"hearsay/peer/internal/values"
	"hearsay/peer/wire"
)

// This file has what a Log offers of kept values. The work is done in values.go.

// Values returns the values of the topics that match a filter, in no stated order. Without filters it returns all.
func (g *Log) Values(filters []wire.Filter) []Message { return g.values.matching(filters) }

// ValuesOfMany is Values for any number of filters, and returns none without any.
func (g *Log) ValuesOfMany(filters []wire.Filter) (list []Message) {
	return g.values.matchingMany(filters)
}

// ValueStats counts the table.
func (g *Log) ValueStats() ValueStats { return g.values.stats() }

// Forgotten is greater than the [Message.Version] of each deletion that the table has forgotten. It is empty if there is none.
func (g *Log) Forgotten() string { return g.values.forgotten() }

// ReplacedBy returns the ID of the value or deletion that wins against a kept message here. It is empty if none does.
func (g *Log) ReplacedBy(h *wire.Head, origin wire.Origin, seq uint64) string {
	return g.values.replacedBy(h, origin, seq)
}

// OldestCarried is a time since which every value was carried. It reports false if there are no values.
func (g *Log) OldestCarried() (time.Time, bool) { return g.values.oldestCarried() }

// DueValues lists the values that are due.
func (g *Log) DueValues(h Horizon) Due {
	return g.values.due(h, g.store)
}

// AppendCopy appends the body of the next copy, which is yet to be sealed. It passes over values that have changed, or that
// another peer has copied meanwhile. It reports false when none is left.
func (g *Log) AppendCopy(b []byte, due *Due) ([]byte, bool) {
	return g.values.table.AppendDue(b, g.clock.now(), &due.due)
}

// Traffic is how many bytes the log has taken, without copies of values.
func (g *Log) Traffic() uint64 { return g.values.table.Traffic() }

// MessageOf is the message that set a value of the table, or deleted it.
func (g *Log) MessageOf(v *values.Value) Message { return g.values.messageOf(v) }

// ValueTable is the table of kept values, for the packages that exchange and save it.
func (g *Log) ValueTable() *values.Table { return g.values.table }

// ValueFeeder is the cursor that feeds the files of values. It is nil unless the log was restored.
func (g *Log) ValueFeeder() *valuefile.Feeder { return g.values.feeder }

// NextVersion returns the version with which a text of the given size beats the topic's known value, whatever the clocks say.
// The error says that the table has no room. A value that does not grow, or a deletion, always has.
func (g *Log) NextVersion(now time.Time, h *wire.Head, text int) (uint64, error) {
	return g.values.table.NextVersion(g.clock.instant(now), now.Add(g.clock.wallAhead), h, text)
}

// Digest is the same at peers that have the same values. The revision grows with each change of the table.
func (g *Log) Digest() (digest, revision uint64) {
	digest, _ = g.values.table.Digests()
	return digest, g.values.table.Revision()
}

// DeletionsDigest is the same at peers that remember the same deletions. It fits the count of a note.
func (g *Log) DeletionsDigest() uint64 {
	_, digest := g.values.table.Digests()
	return digest & wire.MaxSeq
}
