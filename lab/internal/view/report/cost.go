package report

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/kit/plots"
	"hearsay/lab/internal/sim"
)

// Cost measures the redundancy and path lengths of the broadcast over a whole run, including faults. The figures rmr
// (relative message redundancy) and ldh (last delivery hop) measure the same, but only while there is no fault. A
// negative value means not measured.
type Cost struct {
	Copies   float64 `json:"copies" says:"received for each delivery, in the whole run"`
	HopsMean float64 `json:"hops_mean" says:"links to the farthest peer, on average, in the whole run"`
	HopsMax  int     `json:"hops_max" says:"links to the farthest peer, at most, in the whole run"`
}

// cost computes the Cost, using only data that the run folders of all releases contain.
func (d *Data) cost() Cost {
	c := Cost{Copies: -1, HopsMean: -1, HopsMax: -1}
	if n := len(d.Samples); n > 0 && d.Samples[n-1].Delivered > 0 {
		end := &d.Samples[n-1]
		c.Copies = quantity.Round3(1 + float64(end.Duplicates)/float64(end.Delivered))
	}
	if hops := d.hops(); len(hops) > 0 {
		sum := 0
		for _, n := range hops {
			sum += n
		}
		c.HopsMean = quantity.Round3(float64(sum) / float64(len(hops)))
		c.HopsMax = slices.Max(hops)
	}
	return c
}

// hops returns the hop count to the farthest peer for each delivered message. Peers of another system do not report hops.
func (d *Data) hops() (list []int) {
	for _, m := range d.Messages {
		if m.Hops > 0 {
			list = append(list, m.Hops)
		}
	}
	return list
}

// hopShares returns the distribution of hop counts over the messages.
func (d *Data) hopShares() []plots.Line {
	hops := d.hops()
	if len(hops) == 0 {
		return nil
	}
	count := make([]int, slices.Max(hops)+1)
	for _, n := range hops {
		count[n]++
	}
	l := plots.Line{Name: fmt.Sprintf("all messages (%d)", len(hops)), Dots: true}
	for n := slices.Min(hops); n < len(count); n++ {
		l.Points = append(l.Points, plots.Point{X: float64(n), Y: float64(count[n]) / float64(len(hops))})
	}
	return []plots.Line{l}
}

// common returns the verdict's figures. Up to release 0.3, the verdict's latencies omitted deliveries to restarted peers. In
// that case, common recomputes them from the run's messages.
func (d *Data) common() sim.Common {
	f := d.Verdict.Figures
	var toAll []float64
	slowest := -1.0
	for _, m := range d.Messages {
		slowest = max(slowest, quantity.MS(m.Last))
		if m.Everywhere() {
			toAll = append(toAll, quantity.MS(m.Last))
		}
	}
	const rounding = 0.01 // milliseconds
	if slowest <= f.LatencyMax+rounding {
		return f
	}
	f.LatencyMax = slowest
	if len(toAll) > 0 {
		slices.Sort(toAll)
		f.LatencyP50 = quantity.Rank(toAll, 0.5)
		f.LatencyP95 = quantity.Rank(toAll, 0.95)
	}
	return f
}

// figures returns all figures of a run: the verdict's figures, with the Cost figures inserted before rmr.
func (d *Data) figures() []quantity.Figure {
	all := quantity.Figures(d.common())
	rmr := slices.IndexFunc(all, func(f quantity.Figure) bool { return f.Name == "rmr" })
	all = slices.Insert(all, max(0, rmr), quantity.Figures(d.cost())...)
	for i, f := range all {
		all[i].Says = cmp.Or(saysOfRun[f.Name], f.Says)
	}
	if d.Verdict.Nodes != nil {
		return d.nodeFigures(all)
	}
	return slices.DeleteFunc(all, func(f quantity.Figure) bool { return d.foreign && slices.Contains(unknownOfForeign, f.Name) })
}

// saysOfRun overrides the descriptions of two figures for a scenario's report. The default descriptions are for a live
// lab, which shows the recovery from the latest fault. A report shows the slowest recovery of the run.
var saysOfRun = map[string]string{
	"healed_ms": "the longest time from a step until the mesh recovered, even if other steps ran in between",
	"flowed_ms": "the longest time from a step until a message sent after that step reached all peers",
}

// decimals formats v with at most the given number of decimal places.
func decimals(v float64, most int) string {
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(v, 'f', most, 64), 64) // Parsing the output of FormatFloat cannot fail.
	return strconv.FormatFloat(rounded, 'f', -1, 64)
}
