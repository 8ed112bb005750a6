// Package curve measures how many survivors the first message after a failure reaches, as HyParView's paper does.
package curve

import (
	"context"
	"fmt"
	"io"
	"math"
	"slices"
	"sync"
	"text/tabwriter"
	"time"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/kit/plots"
	"hearsay/lab/internal/sim"
)

// curveShares are the shares of peers that fail, as in the paper.
var curveShares = []float64{0.1, 0.2, 0.3, 0.4, 0.5, 0.6, 0.7, 0.8, 0.9, 0.95}

// Messages are enough for the tree to form before the failure, and Size is theirs.
const (
	Messages = 20
	Size     = 100
)

type Curve struct {
	Peers  int     `json:"peers"`
	Seed   uint64  `json:"seed"`
	Seeds  int     `json:"seeds"`
	Silent bool    `json:"silent"` // the killed go with their machines: nobody tells their neighbors
	Points []Point `json:"points"`

	network sim.Config
}

// Point is one share of failed peers and one way to spread messages. Each figure is the mean of its runs.
type Point struct {
	Broadcast string  `json:"broadcast"`
	Failed    float64 `json:"failed"`
	Runs      int     `json:"runs"`
	Violation string  `json:"violation,omitempty"` // of the first run that broke a promise
	Largest   float64 `json:"largest_part"`        // share of the survivors, at the instant of the failure
	InSecond  float64 `json:"within_1s"`           // share of the survivors that heard the first message
	Before    float64 `json:"before_healed"`
	Reliable  float64 `json:"reliability"`
	FlowedMS  float64 `json:"flowed_ms"` // until all had heard it; -1: not in every run
	HealedMS  float64 `json:"healed_ms"`
}

// New is a curve that is to be measured: with the seeds from that of the network on.
func New(network sim.Config, peers, seeds int, silent bool) (*Curve, error) {
	c := &Curve{Peers: peers, Seed: network.Seed, Seeds: seeds, Silent: silent, network: network}
	for _, share := range curveShares {
		for _, broadcast := range []string{"plumtree", "flood"} {
			p := Point{Broadcast: broadcast, Failed: share}
			plan := c.plan(&p, 0)
			if err := plan.Check(); err != nil {
				return nil, fmt.Errorf("--peers %d, of which %s fail: %w", peers, quantity.Percent(share), err)
			}
			c.Points = append(c.Points, p)
		}
	}
	return c, nil
}

func (c *Curve) Runs() int { return len(c.Points) * c.Seeds }

func (c *Curve) plan(p *Point, seed int) sim.Plan {
	cfg := c.network
	cfg.Seed += uint64(seed)
	cfg.Flood = p.Broadcast == "flood"
	return sim.Plan{
		Config: cfg, Peers: c.Peers, Within: 10 * time.Second, Messages: Messages, Rate: 20, Size: Size,
		Kill: p.Failed, Silent: c.Silent,
	}
}

// Broken is the first promise that a run broke, or nil.
func (c *Curve) Broken() error {
	for _, p := range c.Points {
		if p.Violation != "" {
			return fmt.Errorf("%s, %s failed: %s", p.Broadcast, quantity.Percent(p.Failed), p.Violation)
		}
	}
	return nil
}

// Measure carries out all runs, some side by side, and tells how far it is. Those that were not finished do not count.
func (c *Curve) Measure(ctx context.Context, parallel int, tell func(done int)) {
	points := c.Points
	results := make([]*sim.Figures, c.Runs())
	var mu sync.Mutex // of done, and of telling it
	done := 0
	var wg sync.WaitGroup
	slots := make(chan struct{}, parallel)
	for i := range results {
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			run, err := sim.NewRun(c.plan(&points[i%len(points)], i/len(points)))
			if err != nil {
				panic("the plan was checked before: " + err.Error())
			}
			run.Do(func() bool { return ctx.Err() != nil }) // an error is in the figures too
			if ctx.Err() == nil {
				figures := run.Figures // a pointer to them in place would keep the whole world
				results[i] = &figures
			}
			mu.Lock()
			defer mu.Unlock()
			done++
			tell(done)
		})
	}
	wg.Wait()
	c.Points = nil
	for i, p := range points {
		var runs []*sim.Figures // always in the same order: sums of fractions depend on it
		for k := i; k < len(results); k += len(points) {
			if results[k] != nil {
				runs = append(runs, results[k])
			}
		}
		if len(runs) > 0 {
			p.mean(runs)
			c.Points = append(c.Points, p)
		}
	}
}

// mean makes the point the mean of its runs. A time that one of them never came to has none.
func (p *Point) mean(runs []*sim.Figures) {
	p.Runs = len(runs)
	mean := func(of func(*sim.Figures) float64) (sum float64) {
		for _, f := range runs {
			sum += max(0, of(f))
		}
		return sum / float64(p.Runs)
	}
	took := func(of func(*sim.Figures) float64) float64 {
		if slices.ContainsFunc(runs, func(f *sim.Figures) bool { return of(f) < 0 }) {
			return -1
		}
		return quantity.Round3(mean(of))
	}
	p.Largest = mean(func(f *sim.Figures) float64 { return float64(f.Largest) / float64(max(1, f.Living)) })
	p.InSecond = mean(func(f *sim.Figures) float64 { return f.First.InSecond })
	p.Before = mean(func(f *sim.Figures) float64 { return f.First.Before })
	p.Reliable = mean(func(f *sim.Figures) float64 { return f.First.Reliable })
	p.FlowedMS = took(func(f *sim.Figures) float64 { return f.FlowedMS })
	p.HealedMS = took(func(f *sim.Figures) float64 { return f.HealedMS })
	if i := slices.IndexFunc(runs, func(f *sim.Figures) bool { return f.Violation != nil }); i >= 0 {
		p.Violation = runs[i].Violation.Rule + ": " + runs[i].Violation.What
	}
}

func (c *Curve) Table(w io.Writer) {
	how := "is killed at one instant"
	if c.Silent {
		how = "goes at one instant, with its machines and without a word"
	}
	fmt.Fprintf(w, "%s peers, of which a share %s; one of the others publishes at that very instant.\n", quantity.Number(c.Peers), how)
	fmt.Fprintf(w, "Shares are of the survivors, and means of %s.\n\n", c.means())
	t := tabwriter.NewWriter(w, 0, 0, 3, ' ', tabwriter.AlignRight)
	fmt.Fprint(t, "failed\tbroadcast\tlargest part left\treceived before one mesh\twithin 1 s\tin the end\tby all after\tone mesh after\t\n")
	for _, p := range c.Points {
		fmt.Fprintf(t, "%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\t\n", quantity.Percent(p.Failed), p.Broadcast, tenth(p.Largest), tenth(p.Before),
			tenth(p.InSecond), tenth(p.Reliable), orNever(p.FlowedMS), orNever(p.HealedMS))
	}
	t.Flush()
}

func (c *Curve) means() string {
	if len(c.Points) == 0 {
		return "no runs: none was finished"
	}
	least, most := c.Points[0].Runs, c.Points[0].Runs
	for _, p := range c.Points {
		least, most = min(least, p.Runs), max(most, p.Runs)
	}
	if least < most {
		return fmt.Sprintf("%d to %s", least, quantity.Count(most, "run"))
	}
	return quantity.Count(most, "run")
}

// tenth is a share to a tenth of a percent, rounded down: 100 % is all.
func tenth(share float64) string { return fmt.Sprintf("%.1f %%", math.Floor(share*1000+1e-9)/10) }

func orNever(ms float64) string {
	if ms < 0 {
		return "never"
	}
	return quantity.Millis(ms)
}

// Pictures are the curve, and the times that belong to it.
func (c *Curve) Pictures() []plots.Chart {
	how := fmt.Sprintf("%s, %s of each point", quantity.Count(c.Peers, "peer"), c.means())
	if c.Silent {
		how += "; their machines go with them, without a word"
	} else {
		how += "; their kernels close the connections"
	}
	x := plots.Axis{Label: "peers that fail at one instant", Max: 1, Unit: plots.Percent}
	shares := plots.Chart{
		Name: "curve", Title: "How many survivors receive the first message after a failure", Subtitle: how,
		X: x, Y: plots.Axis{Label: "survivors", Max: 1, Unit: plots.Percent},
		Lines: []plots.Line{
			c.line("plumtree", "plumtree, within a second", func(p *Point) float64 { return p.InSecond }),
			c.line("flood", "flood, within a second", func(p *Point) float64 { return p.InSecond }),
			c.line("plumtree", "plumtree, in the end", func(p *Point) float64 { return p.Reliable }),
		},
	}
	left := c.line("plumtree", "in the largest part at that instant: without healing no more could", func(p *Point) float64 { return p.Largest })
	left.Faint, left.Dots = true, false
	shares.Lines = append(shares.Lines, left)
	times := plots.Chart{
		Name: "curve-time", Title: "How long it takes after a failure", Subtitle: how,
		X: x, Y: plots.Axis{Label: "time since the failure", Unit: plots.Millis, Log: true},
		Lines: []plots.Line{
			c.line("plumtree", "plumtree: all have it", func(p *Point) float64 { return p.FlowedMS }),
			c.line("flood", "flood: all have it", func(p *Point) float64 { return p.FlowedMS }),
			c.line("plumtree", "one mesh again", func(p *Point) float64 { return p.HealedMS }),
		},
	}
	return []plots.Chart{shares, times}
}

// line is one figure of one way to spread messages, by the share that failed.
func (c *Curve) line(broadcast, name string, of func(*Point) float64) plots.Line {
	l := plots.Line{Name: name, Dots: true}
	for i := range c.Points {
		if p := &c.Points[i]; p.Broadcast == broadcast {
			l.Points = append(l.Points, plots.Point{X: p.Failed, Y: of(p)})
		}
	}
	return l
}
