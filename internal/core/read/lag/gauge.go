package lag

import (
	"slices"
	"time"

	"hearsay/internal/core/deadline"
	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/read/group"
	"hearsay/internal/core/wire"
)

const (
	// MaxCount is the backlog size at which a Gauge stops counting. For one shard of a consumer group, the Gauge also stops
	// once it has examined this many messages of all shards together.
	MaxCount = 10_000
	// step is how many messages a gauge counts in one step.
	step = 1000
	// stepScan is how many messages one step examines, whether they match or not. That takes well under a millisecond.
	stepScan = 4 * step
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
	// Omitted is true for an MQTT session beyond MaxSessions, whose backlog is not counted.
	Omitted bool

	seen    uint64          // Count plus the messages that belong to other shards
	oldest  time.Time       // when the oldest counted message was published, on the log's clock
	expires time.Time       // when the first counted message expires, on the log's clock; zero if none will
	cursor  *journal.Reader // nil before the count begins, and after it has ended
	ended   bool            // the count has reached MaxCount, or the record has no valid position
	waits   bool            // the last step stopped for lack of messages, and not at a limit

	renewedIn uint64 // the last of a Meter's measurements that included this gauge
	doneIn    uint64 // the last of a Meter's measurements that finished this count; zero if none has
	shared    bool   // the gauge is part of a sharedCount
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
	g.updateLag(log.Now())
	if !g.open(log) {
		return true
	}
	list, more := log.Skim(g.cursor, step, stepScan)
	g.waits = !more
	g.Exact = g.cursor.AtEnd() && !g.cursor.IsHeldBack()
	g.add(log, list)
	return g.ended || g.cursor.AtEnd()
}

// add counts the messages that the cursor has returned.
func (g *Gauge) add(log *journal.Log, list []journal.Message) {
	for _, m := range list {
		g.seen++
		if group.ShardOf(&m, g.shards()) != g.Shard || g.isReadByMembers(m.Topic) {
			continue
		}
		g.Count++
		published := log.Now().Add(m.TimeLeft(log.Now()) - m.TTL) // m.Published follows the wall clock
		g.oldest = deadline.Earlier(g.oldest, published)
		if m.TTL > 0 {
			g.expires = deadline.Earlier(g.expires, published.Add(m.TTL))
		}
	}
	g.updateLag(log.Now())
	g.Missed = g.cursor.Missed()
	if g.seen >= MaxCount && g.Count > 0 { // the gauge needs at least one counted message to know the lag
		g.Count = min(g.Count, MaxCount)
		g.Exact = false
		g.ended = true
		g.cursor = nil
	}
}

func (g *Gauge) updateLag(now time.Time) {
	if g.Count > 0 {
		g.Lag = now.Sub(g.oldest)
	}
}

// open creates the cursor if necessary. It returns false if the count has ended.
func (g *Gauge) open(log *journal.Log) bool {
	if g.ended || g.cursor != nil {
		return !g.ended
	}
	position, err := journal.ParsePosition(g.Position)
	if err != nil {
		g.ended = true
		return false
	}
	g.cursor = new(log.Peek(&position))
	var filters []wire.Filter
	for _, text := range g.counted() {
		if f, err := wire.ParseFilter(text); err == nil {
			filters = append(filters, f)
		}
	}
	if len(filters) > 0 || g.MQTT {
		g.cursor.Refilter(filters, nil)
	}
	return true
}

// AtRisk reports whether a message of the given age will soon leave the log, or has left it. reach is how long the log keeps
// messages.
func AtRisk(age, reach time.Duration) bool { return age > reach-reach/riskShare }
