package lag

import (
	"slices"
	"time"

	"hearsay/peer/journal"
	"hearsay/peer/wire"
)

const (
	// MaxCount is where a gauge stops counting.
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

	oldest   time.Time         // by the clock of the log
	position *journal.Position // nil if the record has none, or the count has ended
	cursor   *journal.Reader
}

// Renew returns the gauges of some records. Those whose records have not changed go on, if the log, which reaches back to a
// time, still has what they have counted.
func Renew(gauges []*Gauge, records []Record, reach time.Time) []*Gauge {
	known := make(map[[2]string]*Gauge, len(gauges))
	for _, g := range gauges {
		known[[2]string{g.Name, g.Position}] = g
	}
	renewed := make([]*Gauge, len(records))
	for i, r := range records {
		g := known[[2]string{r.Name, r.Position}]
		if g == nil || g.MQTT != r.MQTT || !slices.Equal(g.counted(), r.counted()) || g.Count > 0 && g.oldest.Before(reach) {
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
		g.Count++
		age := m.TTL - m.TimeLeft(log.Now()) // Published follows the wall clock
		if at := log.Now().Add(-age); g.oldest.IsZero() || at.Before(g.oldest) {
			g.oldest = at
		}
	}
	g.Exact = g.cursor.AtEnd()
	g.Missed = g.cursor.Missed
	if g.Count >= MaxCount {
		*g = Gauge{Record: g.Record, Count: MaxCount, Missed: g.Missed, oldest: g.oldest}
		return true
	}
	return g.Exact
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
