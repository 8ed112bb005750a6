package lag

import (
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/read/group"
	"hearsay/internal/core/wire"
)

const (
	// MaxCount is the backlog size at which a Gauge stops counting. For one shard of a consumer group, the Gauge also stops
	// once it has examined this many messages of all shards together.
	MaxCount = 10_000
	// step is how many messages a gauge counts in one turn of the event loop.
	step = 1000
	// riskShare defines when a reader is at risk of losing messages: its oldest unread message has less than 1/riskShare of
	// the retention time left.
	riskShare = 4
)

// Gauge counts one reader's backlog. It continues from where it stopped, so for an idle reader it only examines new messages.
type Gauge struct {
	Record
	Count  uint64
	Lag    time.Duration // the age of the oldest message in the backlog, at the last step
	Missed uint64        // unread messages of any topic that have left the log
	Exact  bool          // the count has reached the end of the log

	seen     uint64            // Count plus the messages that belong to other shards
	oldest   time.Time         // when the oldest counted message was published, on the log's clock
	expires  time.Time         // when the first counted message expires, on the log's clock; zero if none will
	position *journal.Position // nil if the record has none, or the count has ended
	cursor   *journal.Reader
}

// Renew returns a gauge for each record. It reuses an existing gauge if the record has not changed, and all counted messages
// are still in the log and have not expired. reach is the time back to which the log has messages.
func Renew(gauges []*Gauge, records []Record, reach, now time.Time) []*Gauge {
	known := make(map[gaugeKey]*Gauge, len(gauges))
	for _, g := range gauges {
		known[g.key()] = g
	}
	renewed := make([]*Gauge, len(records))
	for i, r := range records {
		g := known[r.key()]
		delete(known, r.key()) // another reader with the same name needs its own gauge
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

// gaugeKey holds the fields that a count depends on, apart from the filters.
type gaugeKey struct {
	name, position string
	mqtt, unread   bool
	shard, shards  int
}

func (r *Record) key() gaugeKey {
	return gaugeKey{r.Name, r.Position, r.MQTT, r.Unread, r.Shard, r.shards()}
}

// holds reports whether all messages that the gauge has counted are still available.
func (g *Gauge) holds(reach, now time.Time) bool {
	expired := !g.expires.IsZero() && !now.Before(g.expires)
	return g.Count == 0 || !g.oldest.Before(reach) && !expired
}

// Step counts more messages, and reports whether the count is finished for now. If not, the gauge may be waiting for a page
// from disk.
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
		if group.ShardOf(&m, g.shards()) != g.Shard || g.isReadByMembers(m.Topic) {
			continue
		}
		g.Count++
		published := log.Now().Add(m.TimeLeft(log.Now()) - m.TTL) // m.Published follows the wall clock
		g.oldest = earlier(g.oldest, published)
		if m.TTL > 0 {
			g.expires = earlier(g.expires, published.Add(m.TTL))
		}
	}
	g.Exact = g.cursor.AtEnd() && !journal.IsHeldBack(g.cursor)
	g.Missed = g.cursor.Missed
	if g.seen >= MaxCount && g.Count > 0 { // the gauge needs at least one counted message to know the lag
		*g = Gauge{Record: g.Record, Count: min(g.Count, MaxCount), Missed: g.Missed, oldest: g.oldest, expires: g.expires}
		return true
	}
	return g.cursor.AtEnd()
}

// earlier returns the earlier of two times. It ignores known if that is zero.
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

// AtRisk reports whether a message of the given age will soon leave the log, or has left it. reach is how long the log keeps
// messages.
func AtRisk(age, reach time.Duration) bool { return age > reach-reach/riskShare }
