package lag

import (
	"slices"
	"time"

	"hearsay/internal/group"
	"hearsay/peer/journal"
	"hearsay/peer/wire"
)

const (
	// MaxCount is where a gauge stops counting. That of a shard also stops once it has seen so many of all shards.
	MaxCount = 10_000
	// step is how many messages it counts in one turn of the loop.
	step = 1000
	// riskShare of the log's reach is left when a reader is at risk.
	riskShare = 4
)

// Gauge counts what waits for one reader. It goes on where it was, so a reader that rests costs only a look at new messages.
type Gauge struct {
	Record
	Count  uint64
	Lag    time.Duration // the age of the oldest of them, at the last step
	Missed uint64        // messages of any topic that have left the log
	Exact  bool          // the count has come to the end of the log

	seen     uint64            // Count, and the messages of other shards
	oldest   time.Time         // by the clock of the log
	expires  time.Time         // when the first counted message does, by that clock; zero if none will
	position *journal.Position // nil if the record has none, or the count has ended
	cursor   *journal.Reader
}

// Renew returns the gauges of some records. Those whose records have not changed go on, if the log, which reaches back to a
// time, still has what they have counted, and none of that has expired.
func Renew(gauges []*Gauge, records []Record, reach, now time.Time) []*Gauge {
	known := make(map[gaugeKey]*Gauge, len(gauges))
	for _, g := range gauges {
		known[g.key()] = g
	}
	renewed := make([]*Gauge, len(records))
	for i, r := range records {
		g := known[r.key()]
		delete(known, r.key()) // a namesake needs its own
		if g == nil || !slices.Equal(g.counted(), r.counted()) || !g.holds(reach, now) {
			g = &Gauge{}
			if p, err := journal.ParsePosition(r.Position); err == nil {
				g.position = &p
			}
		}
		g.Record = r
		renewed[i] = g
	}
	return renewed
}

// gaugeKey is what a count depends on, beside the filters.
type gaugeKey struct {
	name, position string
	mqtt           bool
	shard, shards  int
}

func (r *Record) key() gaugeKey { return gaugeKey{r.Name, r.Position, r.MQTT, r.Shard, r.shards()} }

// holds reports whether all that the gauge has counted still waits.
func (g *Gauge) holds(reach, now time.Time) bool {
	expired := !g.expires.IsZero() && !now.Before(g.expires)
	return g.Count == 0 || !g.oldest.Before(reach) && !expired
}

// Step counts on, and reports whether there is no more to count for now. Otherwise it may wait for a page.
func (g *Gauge) Step(log *journal.Log) (done bool) {
	defer func() {
		if g.Count > 0 {
			g.Lag = log.Now().Sub(g.oldest)
		}
	}()
	if g.position == nil {
		return true
	}
	if g.cursor == nil {
		g.open(log)
	}
	for _, m := range log.Read(g.cursor, nil, step) {
		if m.Current {
			continue
		}
		g.seen++
		if group.ShardOf(&m, g.shards()) != g.Shard {
			continue
		}
		g.Count++
		published := log.Now().Add(m.TimeLeft(log.Now()) - m.TTL) // m.Published follows the wall clock
		g.oldest = earlier(g.oldest, published)
		if m.TTL > 0 {
			g.expires = earlier(g.expires, published.Add(m.TTL))
		}
	}
	g.Exact = g.cursor.AtEnd()
	g.Missed = g.cursor.Missed
	if g.seen >= MaxCount && g.Count > 0 { // without one, it would not know the lag
		*g = Gauge{Record: g.Record, Count: min(g.Count, MaxCount), Missed: g.Missed, oldest: g.oldest, expires: g.expires}
		return true
	}
	return g.Exact
}

// earlier takes the zero time for none.
func earlier(known, t time.Time) time.Time {
	if known.IsZero() || t.Before(known) {
		return t
	}
	return known
}

func (g *Gauge) open(log *journal.Log) {
	g.cursor = new(log.Peek(g.position))
	var filters []wire.Filter
	for _, text := range g.counted() {
		if f, err := wire.ParseFilter(text); err == nil {
			filters = append(filters, f)
		}
	}
	if len(filters) > 0 || g.MQTT {
		g.cursor.Refilter(filters, nil)
	}
}

// AtRisk reports whether a message of some age leaves a log soon, or has left it, that holds messages for so long.
func AtRisk(age, reach time.Duration) bool { return age > reach-reach/riskShare }
