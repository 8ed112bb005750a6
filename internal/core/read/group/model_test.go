package group

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// crew is the members of one group at both machines, and what they have done.
type crew struct {
	*site
	options   Options
	workers   []*worker
	holding   map[*worker][]string // the jobs that each has taken, and not confirmed
	confirmed map[string]int       // how often each job was
	sent      []string
	wasCut    bool
}

func (c *crew) anyMachine(t *rapid.T) *machine {
	return c.machines[rapid.IntRange(0, 1).Draw(t, "machine")]
}

func (c *crew) anyWorker(t *rapid.T) *worker {
	if len(c.workers) == 0 {
		t.Skip("there is no member")
	}
	return c.workers[rapid.IntRange(0, len(c.workers)-1).Draw(t, "member")]
}

func (c *crew) join(t *rapid.T) {
	c.workers = append(c.workers, c.anyMachine(t).join(c.options))
}

func (c *crew) leave(t *rapid.T) {
	w := c.anyWorker(t)
	delete(c.holding, w)
	c.workers = slices.DeleteFunc(c.workers, func(other *worker) bool { return other == w })
	w.leave()
}

func (c *crew) send(t *rapid.T) {
	m := c.anyMachine(t)
	for range rapid.IntRange(1, 8).Draw(t, "jobs") {
		c.sent = append(c.sent, fmt.Sprint(m.self.Name, "-", len(c.sent)))
		m.send(c.sent[len(c.sent)-1])
	}
}

func (c *crew) take(t *rapid.T, w *worker) {
	for _, job := range w.take() {
		for _, held := range c.holding {
			if !c.wasCut && (slices.Contains(held, job) || c.confirmed[job] > 0) {
				t.Fatalf("%s is given out twice", job)
			}
		}
		c.holding[w] = append(c.holding[w], job)
	}
	if got := w.Unconfirmed(); got != len(c.holding[w]) || got > c.options.Window {
		t.Fatalf("it counts %d unconfirmed jobs, and has %v", got, c.holding[w])
	}
}

func (c *crew) confirm(w *worker, count int) {
	count = min(count, len(c.holding[w]))
	for _, job := range c.holding[w][:count] {
		c.confirmed[job]++
	}
	c.holding[w] = c.holding[w][count:]
	w.confirm(count)
}

// finish heals the site, and has the members work until none gets a job any more.
func (c *crew) finish(t *rapid.T) {
	c.isCut = false
	c.join(t)
	for idle := 0; idle < 10; idle++ {
		for _, w := range c.workers {
			for c.take(t, w); len(c.holding[w]) > 0; c.take(t, w) {
				c.confirm(w, len(c.holding[w]))
				idle = 0
			}
		}
		c.wait(2 * time.Second)
	}
}

func TestEachJobIsDoneAndOnlyAPartitionRepeatsOne(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		s, a, b := newSite(t)
		c := &crew{site: s, holding: map[*worker][]string{}, confirmed: map[string]int{}}
		c.options = Options{Share: rapid.Bool().Draw(rt, "share"), Window: rapid.IntRange(1, 5).Draw(rt, "window"), Patience: time.Hour}
		mayCut := rapid.Bool().Draw(rt, "partitions")
		c.join(rt)
		rt.Repeat(map[string]func(*rapid.T){
			"join":    c.join,
			"leave":   c.leave,
			"send":    c.send,
			"take":    func(t *rapid.T) { c.take(t, c.anyWorker(t)) },
			"confirm": func(t *rapid.T) { c.confirm(c.anyWorker(t), rapid.IntRange(0, 5).Draw(t, "count")) },
			"wait": func(t *rapid.T) {
				c.wait(rapid.SampledFrom([]time.Duration{time.Second / 10, 3 * time.Second}).Draw(t, "pause"))
			},
			"cut": func(*rapid.T) {
				c.isCut = mayCut && !c.isCut
				c.wasCut = c.wasCut || c.isCut
			},
		})
		c.finish(rt)
		for _, job := range c.sent {
			if n := c.confirmed[job]; n == 0 || n > 1 && !c.wasCut {
				rt.Fatalf("%s was done %d times", job, n)
			}
		}
		if len(a.reports)+len(b.reports) > 0 {
			rt.Fatalf("the reports are %v and %v", a.reports, b.reports)
		}
	})
}
