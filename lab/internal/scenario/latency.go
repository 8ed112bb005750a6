package scenario

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"hearsay/internal/quantity"
)

// measureLatency computes the latencies from the deliveries listed in the run folder. The live figures are not enough: they
// measure each message once, and a restarted peer may receive the message later.
func (res *Result) measureLatency(q *quantity.Quality) {
	var toAll []time.Duration
	slowest := time.Duration(-1)
	for i := range res.Messages {
		f := &res.Messages[i]
		for _, d := range f.Heard {
			slowest = max(slowest, 0, d.At.Sub(f.Said))
		}
		if f.Everywhere() {
			toAll = append(toAll, max(0, f.Last.Sub(f.Said)))
		}
	}
	q.LatencyMax = quantity.MS(slowest)
	q.LatencyP50 = -1
	q.LatencyP95 = -1
	if len(toAll) > 0 {
		slices.Sort(toAll)
		q.LatencyP50 = quantity.MS(quantity.Rank(toAll, 0.5))
		q.LatencyP95 = quantity.MS(quantity.Rank(toAll, 0.95))
	}
}

// latencyClaim limits the delivery latency. A zero field means no limit.
type latencyClaim struct{ p50, p95, most time.Duration }

func readLatency(r *reader, n *yaml.Node, kind string) claim {
	c := &latencyClaim{}
	example := "write " + kind + ": {p95: 50ms, at-most: 1s}; the limits are p50, p95 and at-most"
	if n.Kind != yaml.MappingNode || len(n.Content) == 0 {
		r.fail(n.Line, kind+" has no limit", "%s", example)
		return c
	}
	had := r.mapping(n, kind, fields{"p50": &c.p50, "p95": &c.p95, "at-most": &c.most, "max": &c.most})
	if had["at-most"] && had["max"] {
		r.fail(n.Line, kind+" has both at-most and max, which mean the same", "remove one of them")
	}
	return c
}

// latencyLimit is one limit of a latencyClaim, and the figure that it is about.
type latencyLimit struct {
	name  string
	limit time.Duration
	ms    float64 // negative if it was not measured
}

func (c *latencyClaim) limits(q *quantity.Quality) []latencyLimit {
	all := []latencyLimit{{"p50", c.p50, q.LatencyP50}, {"p95", c.p95, q.LatencyP95}, {"max", c.most, q.LatencyMax}}
	return slices.DeleteFunc(all, func(l latencyLimit) bool { return l.limit == 0 })
}

func (c *latencyClaim) want() string {
	return quantity.Join(c.limits(&quantity.Quality{}), ", ", func(l latencyLimit) string { return fmt.Sprintf("%s within %v", l.name, l.limit) })
}

func (c *latencyClaim) check(k *checker)        { k.spoken() }
func (c *latencyClaim) patience() time.Duration { return max(c.p50, c.p95, c.most) }

func (c *latencyClaim) judge(res *Result) (string, bool) {
	return c.judgeFigures(res, &res.Verdict.Figures.Quality)
}

func (c *latencyClaim) judgeFigures(res *Result, q *quantity.Quality) (string, bool) {
	f := &res.Verdict.Figures
	var figures []string
	ok := true
	for _, l := range c.limits(q) {
		if l.ms < 0 {
			return "never measured: no message reached all peers", false
		}
		figures = append(figures, l.name+" "+quantity.Millis(l.ms))
		ok = ok && l.ms <= quantity.MS(l.limit)
	}
	got := strings.Join(figures, ", ")
	// A run must not pass because its slowest deliveries were never made.
	switch undelivered := f.Deliveries().Undelivered(); {
	case res.Untold > 0:
		return got + butUntold(res), false
	case undelivered > 0:
		return got + ", but " + quantity.Count(undelivered, "delivery") + " never made", false
	}
	return got, ok
}
