package journal

import (
	"cmp"
	"slices"
	"time"

	"hearsay/peer/planted"
	"hearsay/peer/wire"
)

// A value must outlive the log. So before the log loses the newest message that has it, a peer publishes a copy, with the stamp
// of the first. Newcomers and disks then get the table with the log. Package mesh decides when; this file knows which.

// Horizon says which values are due for a copy.
type Horizon struct {
	Age   time.Duration // those that were last carried so long ago, or longer
	Bytes int           // those that were followed by so many bytes of the log
}

// Due is a list of values that were due for a copy when it was made.
type Due struct {
	values []dueValue
}

type dueValue struct {
	*value
	wasCarriedAt time.Duration
}

// Len is how many values are left, at most.
func (d *Due) Len() int { return len(d.values) }

// Now is the time that Advance was last told.
func (g *Log) Now() time.Time { return g.started.Add(g.memory.now) }

// Traffic is how many bytes the log has taken, without copies of values.
func (g *Log) Traffic() uint64 { return g.table.traffic }

// Backfilled is how many messages have come as history.
func (g *Log) Backfilled() int { return g.prepended }

// OldestCarried is a time since which every value was carried. It reports false if there are no values.
func (g *Log) OldestCarried() (time.Time, bool) {
	t := &g.table
	if len(t.byTopic) == 0 {
		return time.Time{}, false
	}
	if t.orphans {
		return g.started.Add(longAgo), true
	}
	return g.started.Add(min(t.oldest, g.memory.now)), true
}

// DueValues lists the values that are due, and forgets deletions whose time is over.
func (g *Log) DueValues(h Horizon) Due {
	t := &g.table
	byAge := g.memory.now - h.Age
	byBytes := g.followedBy(h.Bytes)
	var due Due
	if !t.orphans && t.oldest > max(byAge, byBytes) {
		return due
	}
	t.orphans = false
	t.oldest = never
	for _, v := range t.changes {
		if v.replaced {
			continue
		}
		if v.deleted() && (g.memory.now-v.published > DeletionLife || planted.On(planted.ForgetDeletions)) {
			t.remove(v)
			continue
		}
		// Only other traffic counts. Otherwise the copies of a large table would push each other out, for ever.
		pushedOut := v.carriedAt <= byBytes && t.traffic-v.trafficAt >= uint64(h.Bytes/4)
		if v.carriedAt <= byAge || pushedOut || !g.serves(v.carrier) {
			due.values = append(due.values, dueValue{v, v.carriedAt})
		} else {
			t.oldest = min(t.oldest, v.carriedAt)
		}
	}
	if len(due.values) > 0 { // they stay due until a copy has come
		t.oldest = min(t.oldest, max(byAge, byBytes))
	}
	return due
}

// serves reports whether the messages of an origin are still given to other peers.
func (g *Log) serves(o *Origin) bool { return g.byPublisher[o.publisher] == o }

// followedBy is a time after which the log has so many bytes. It is long ago if the log has fewer.
func (g *Log) followedBy(size int) time.Duration {
	if g.Bytes < size {
		return longAgo - 1
	}
	newestFirst := slices.SortedStableFunc(slices.Values(g.chunks), func(a, b *Chunk) int { return cmp.Compare(b.newest, a.newest) })
	for _, c := range newestFirst {
		if size <= 0 {
			return c.newest
		}
		size -= c.weight()
	}
	return longAgo - 1
}

// AppendCopy appends the body of the next copy, which is yet to be sealed. It passes over values that have changed, or that
// another peer has copied meanwhile. It reports false when none is left.
func (g *Log) AppendCopy(b []byte, due *Due) ([]byte, bool) {
	for len(due.values) > 0 {
		v := due.values[0]
		due.values = due.values[1:]
		if v.replaced || v.carriedAt != v.wasCarriedAt {
			continue
		}
		source := wire.Source{Origin: v.origin, Seq: v.seq, Name: v.name, Age: g.memory.now - v.published}
		body := append(wire.AppendHead(b, &wire.Head{Topic: v.topic, Headers: v.headers, Version: v.version, Of: source}), v.text...)
		if len(body)-len(b) > wire.MaxBody { // its publisher has left no wire.KeptRoom
			g.table.stats.Dropped++
			g.table.remove(v.value)
			continue
		}
		g.table.stats.Copied++
		return body, true
	}
	due.values = nil
	return b, false
}
