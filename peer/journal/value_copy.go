package journal

import (
	"cmp"
	"slices"
	"time"

	"hearsay/peer/internal/loss"
	"hearsay/peer/internal/values"
)

// This file tells the table what the log still carries, so that it finds the values that are due for a copy. Only
// neighbors of earlier releases need those.

// Horizon says which values are due for a copy.
type Horizon struct {
	Age   time.Duration // those that were last carried so long ago, or longer
	Bytes int           // those that were followed by so many bytes of the log
}

// Due is a list of values that were due for a copy when it was made.
type Due struct {
	due values.Due
}

// Len is how many values are left, at most.
func (d *Due) Len() int { return d.due.Len() }

// Now is the time that Advance was last told.
func (g *Log) Now() time.Time { return g.started.Add(g.now()) }

func (g *Log) now() time.Duration { return g.evidence.Now() }

// Traffic is how many bytes the log has taken, without copies of values.
func (g *Log) Traffic() uint64 { return g.table.Traffic() }

// Backfilled is how many messages have come as history.
func (g *Log) Backfilled() int { return g.prepended }

// OldestCarried is a time since which every value was carried. It reports false if there are no values.
func (g *Log) OldestCarried() (time.Time, bool) {
	oldest, some := g.table.OldestCarried()
	if !some {
		return time.Time{}, false
	}
	return g.started.Add(min(oldest, g.now())), true
}

// DueValues lists the values that are due.
func (g *Log) DueValues(h Horizon) Due {
	byBytes := g.followedBy(h.Bytes)
	if s := g.stored; s != nil {
		byBytes = max(byBytes, s.instant(s.catalog.FilledSince(int64(h.Bytes)))-1)
	}
	return Due{g.table.Due(g.now(), values.Horizon{ByAge: g.now() - h.Age, ByBytes: byBytes, Bytes: h.Bytes, Serves: g.serves})}
}

// serves reports whether the messages of an origin are still given to other peers.
func (g *Log) serves(c values.Carrier) bool {
	if c.Serial == 0 {
		return false
	}
	o := g.origins[c.Slot]
	return o != nil && o.serial == c.Serial
}

// followedBy is a time after which the log has so many bytes. It is long ago if the log has fewer.
func (g *Log) followedBy(size int) time.Duration {
	if g.Bytes < size {
		return loss.LongAgo - 1
	}
	newestFirst := slices.SortedStableFunc(slices.Values(g.chunks), func(a, b *Chunk) int { return cmp.Compare(b.newest, a.newest) })
	for _, c := range newestFirst {
		if size <= 0 {
			return c.newest
		}
		size -= c.weight()
	}
	return loss.LongAgo - 1
}

// AppendCopy appends the body of the next copy, which is yet to be sealed. It passes over values that have changed, or that
// another peer has copied meanwhile. It reports false when none is left.
func (g *Log) AppendCopy(b []byte, due *Due) ([]byte, bool) {
	return g.table.AppendDue(b, g.now(), &due.due)
}
