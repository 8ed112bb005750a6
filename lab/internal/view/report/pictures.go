package report

import (
	"fmt"
	"html/template"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/kit/plots"
	"hearsay/lab/internal/scenario"
)

// pictures are of one run, or of two that are compared: A and B.
func pictures(runs ...*Data) []plots.Chart {
	over := plots.Axis{Label: "time since the beginning", Unit: plots.Millis}
	for _, d := range runs {
		over.Max = max(over.Max, quantity.MS(d.Lasted))
	}
	share := func(of string) plots.Axis {
		return plots.Axis{Label: "share of the " + of, Unit: plots.Percent, Max: 1.05}
	}
	log := func(after string) plots.Axis { return plots.Axis{Label: after, Unit: plots.Millis, Log: true} }
	all := []plots.Chart{
		{Name: "coverage", Title: "How many peers had each message, of all that live?", X: over, Y: share("peers")},
		{Name: "latency", Title: "How long did messages take?", X: log("from publishing to the last peer"), Y: share("messages")},
		{Name: "healing", Title: "How long did recovery take?", X: log("after the fault, or the loss of a link"), Y: share("faults, or losses")},
		{Name: "copies", Title: "How many copies came for each that was needed?", X: over, Y: plots.Axis{Label: "copies received for each delivery"}},
		{Name: "mesh", Title: "What did the mesh look like?", X: over, Y: plots.Axis{Label: "count"}},
	}
	if len(runs) > 1 {
		all = append(all, plots.Chart{Name: "hops", Title: "How many links to the farthest peer?", X: plots.Axis{Label: "hops"}, Y: share("messages")})
	}
	var subs []string
	for i, d := range runs {
		who := ""
		if len(runs) > 1 {
			who = string(rune('A'+i)) + ": "
		}
		subs = append(subs, fmt.Sprintf("%s%s, engine %s, seed %d", who, d.Verdict.Scenario, d.Verdict.Engine, d.Verdict.Seed))
		curves := [][]plots.Line{d.coverage(), d.latencies(), d.mending(), d.copies(), d.mesh(), d.hopShares()}
		for k, lines := range curves[:len(all)] {
			for _, l := range lines {
				l.Name = who + l.Name
				all[k].Lines = append(all[k].Lines, l)
			}
		}
	}
	for i := range all {
		switch all[i].Name {
		case "copies", "mesh":
			all[i].Y.Max = axisEnd(all[i].Lines, func(p plots.Point) float64 { return p.Y })
		case "hops":
			all[i].X.Max = max(5, axisEnd(all[i].Lines, func(p plots.Point) float64 { return p.X }))
		}
		if all[i].Subtitle = strings.Join(subs, "; "); all[i].X.Label == over.Label && len(runs) == 1 {
			all[i].Marks = runs[0].marks()
		}
	}
	return all
}

// axisEnd ends an axis of counts, which then begins at 0: otherwise one would look like none.
func axisEnd(lines []plots.Line, of func(plots.Point) float64) float64 {
	most := 1.0
	for _, l := range lines {
		for _, p := range l.Points {
			if v := of(p); v > most && !math.IsInf(v, 1) {
				most = v
			}
		}
	}
	return math.Floor(most) + 1
}

// marks are the steps that shook the mesh: as bands where they lasted.
func (d *Data) marks() (list []plots.Mark) {
	for i, m := range d.Marks {
		if m.Kind == begin {
			continue
		}
		mark := plots.Mark{At: quantity.MS(m.At), Until: quantity.MS(d.until(i)), Name: m.Kind}
		if m.Kind == "broadcast" {
			mark.Name = m.Text
		}
		list = append(list, mark)
	}
	return list
}

// buckets is into how many pieces the time of a run is cut for curves.
const buckets = 60

// fewPoints is up to how many points of a curve are marked.
const fewPoints = 8

// coverage is what share of the living peers had messages, by when these were said.
func (d *Data) coverage() []plots.Line {
	width := max(d.Lasted/buckets, 100*time.Millisecond)
	var owed, soon, made [buckets + 1]int
	for _, m := range d.Messages {
		b := min(buckets, max(0, int(m.Said/width)))
		owed[b] += m.Peers()
		soon[b] += m.ReachedSoon()
		made[b] += m.Reached()
	}
	// In steps: a slope would invent a recovery where nothing was published.
	within := plots.Line{Name: "within a second", Step: true}
	ever := plots.Line{Name: "in the end", Step: true}
	for b := range owed {
		if owed[b] > 0 {
			x := min(quantity.MS(width)*(float64(b)+0.5), quantity.MS(d.Lasted))
			within.Points = append(within.Points, plots.Point{X: x, Y: float64(soon[b]) / float64(owed[b])})
			ever.Points = append(ever.Points, plots.Point{X: x, Y: float64(made[b]) / float64(owed[b])})
		}
	}
	within.Dots = len(within.Points) <= fewPoints
	ever.Dots = within.Dots
	return []plots.Line{within, ever}
}

// spread is the curve of some times, if there are any. A negative one was never seen.
func spread(name string, times []time.Duration) []plots.Line {
	times = slices.DeleteFunc(times, func(d time.Duration) bool { return d < 0 })
	if len(times) == 0 {
		return nil
	}
	return []plots.Line{plots.Times(fmt.Sprintf("%s (%d)", name, len(times)), times, len(times))}
}

func (d *Data) latencies() []plots.Line {
	var calm, all []time.Duration
	incomplete := 0
	for _, m := range d.Messages {
		switch {
		case m.Everywhere():
			all = append(all, m.Last)
			if m.Steady {
				calm = append(calm, m.Last)
			}
		case m.Made < m.Owed, m.Expired+m.Pending > m.Unserved:
			incomplete++
		}
	}
	lines := spread("while nothing was broken", calm)
	if incomplete == 0 || len(all) == 0 {
		return append(lines, spread("all messages", all)...)
	}
	// The curve ends below 100 %, or a run would look faster for the messages that it lost.
	name := fmt.Sprintf("all messages (%d; %d never reached all peers)", len(all)+incomplete, incomplete)
	return append(lines, plots.Times(name, all, len(all)+incomplete))
}

// mending are how long the mesh took to be whole, and peers to have their links again.
func (d *Data) mending() []plots.Line {
	var whole, flowed []time.Duration
	for _, s := range d.steps() {
		if s.Kind != begin && s.recovered {
			whole = append(whole, s.Meshed)
		}
		if s.Kind != begin && s.Relinks() && !s.harmless {
			flowed = append(flowed, s.Flowed)
		}
	}
	heals := slices.DeleteFunc(slices.Clone(d.Heals), func(took time.Duration) bool { return took == 0 }) // no link was to be had
	return slices.Concat(spread("the mesh, or each side, is whole", whole), spread("a message is everywhere", flowed), spread("a peer has its links again", heals))
}

func (d *Data) copies() []plots.Line {
	width := max(d.Lasted/buckets, 500*time.Millisecond)
	l := plots.Line{Name: "copies for each delivery"}
	last := scenario.Sample{}
	for i, s := range d.Samples {
		short := len(l.Points) == 0 && i == len(d.Samples)-1
		if s.At-last.At < width && !short {
			continue
		}
		got, more := float64(s.Delivered)-float64(last.Delivered), float64(s.Duplicates)-float64(last.Duplicates)
		if got > 0 {
			l.Points = append(l.Points, plots.Point{X: quantity.MS(s.At+last.At) / 2, Y: 1 + max(0, more)/got})
		}
		last = s
	}
	l.Dots = len(l.Points) <= fewPoints
	return []plots.Line{l}
}

func (d *Data) mesh() []plots.Line {
	lines := []plots.Line{{Name: "living peers", Step: true}, {Name: "parts", Step: true}, {Name: "links", Step: true}}
	if !d.knowsLinks() {
		lines = lines[:1]
	}
	for _, s := range d.Samples {
		for i, n := range []int{s.Living, s.Parts, s.Links}[:len(lines)] {
			lines[i].Points = append(lines[i].Points, plots.Point{X: quantity.MS(s.At), Y: float64(n)})
		}
	}
	return lines
}

var (
	svgHead = regexp.MustCompile(`(?s)^.*?<svg width="[^"]*" height="[^"]*"`)
	// paints are the colours of pictures that differ between a light and a dark page.
	paints = strings.NewReplacer(
		"#222222", "var(--ink)", "#606060", "var(--soft)", "#E2E2E2", "var(--grid)", "#EFEFEF", "var(--band)", "#FFFFFF", "var(--card)", "#9A9A9A", "var(--soft)", "#707070", "var(--soft)",
		"#C01C28", "var(--bad)",
	)
	unsafeSVG = regexp.MustCompile(`(?i)<script|\bon\w+\s*=|javascript:|<foreignObject|href`)
)

// inline makes a picture from a folder a part of a page. One that is not ours, and might hold anything, is left out.
func inline(svg string) template.HTML {
	if svg == "" || unsafeSVG.MatchString(svg) {
		return ""
	}
	return drawn(svg)
}

// drawn does so with a picture that was drawn just now, in which all words are escaped.
func drawn(svg string) template.HTML {
	return template.HTML(paints.Replace(svgHead.ReplaceAllString(svg, `<svg class="plot" role="img"`)))
}

// inlineAll does so for charts; those with nothing to draw are left out.
func inlineAll(charts []plots.Chart) (list []template.HTML, err error) {
	for _, c := range charts {
		svg, err := plots.SVG(c)
		if err != nil {
			return nil, err
		}
		if len(svg) > 0 {
			list = append(list, drawn(string(svg)))
		}
	}
	return list, nil
}
