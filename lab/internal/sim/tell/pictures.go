package tell

import (
	"fmt"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/kit/plots"
	"hearsay/lab/internal/sim"
)

// Pictures are those of a run. A mesh that was whole at once after the fault, for one, has no healing that could be seen.
func Pictures(r *sim.Run) []plots.Chart {
	x := r.Recording()
	if x == nil {
		return nil
	}
	how := fmt.Sprintf("%s peers, %s, seed %d", quantity.Number(r.Plan.Peers), broadcastOf(&r.Plan), r.Plan.Seed)
	var list []plots.Chart
	if len(x.Steady) > 0 || len(x.First) > 0 {
		list = append(list, coverage(r, x, how))
	}
	if len(x.Mend) > 1 {
		list = append(list, mending(r, x, how))
	}
	if len(x.Hops) > 0 {
		list = append(list, hops(r, x, how))
	}
	if len(x.Out) > 1 || len(x.In) > 1 {
		list = append(list, degrees(r, x, how))
	}
	return append(list, copiesOver(r, x, how))
}

func broadcastOf(p *sim.Plan) string {
	if p.Flood {
		return "flood"
	}
	return "plumtree"
}

func coverage(r *sim.Run, x *sim.Recording, how string) plots.Chart {
	c := plots.Chart{
		Name: "coverage", Title: "How soon all peers have a message", Subtitle: how,
		X: plots.Axis{Label: "time since the message was published", Log: true, Unit: plots.Millis},
		Y: plots.Axis{Label: "peers that have received it", Max: 1, Unit: plots.Percent},
	}
	c.Lines = append(c.Lines, plots.Times("while nothing was broken", x.Steady, x.Due))
	if len(x.First) > 0 {
		c.Lines = append(c.Lines, plots.Times("the first message after "+faultName(&r.Plan), x.First, x.Among))
	}
	if t := &r.Times; t.Healed > t.Ended && len(x.First) > 0 {
		c.Marks = append(c.Marks, plots.Mark{At: quantity.MS(t.Healed - t.Ended), Name: "one mesh again"})
	}
	return c
}

func faultName(p *sim.Plan) string {
	switch {
	case p.Partition:
		return "the halves were joined"
	case p.Churn > 0:
		return "the churn"
	case p.Silent:
		return fmt.Sprintf("%s went silent", quantity.Percent(p.Kill))
	}
	return fmt.Sprintf("%s were killed", quantity.Percent(p.Kill))
}

func mending(r *sim.Run, x *sim.Recording, how string) plots.Chart {
	c := plots.Chart{
		Name: "healing", Title: "How the mesh becomes one again after " + faultName(&r.Plan),
		Subtitle: fmt.Sprintf("%s; at that instant it was in %s", how, quantity.Count(r.Figures.Parts, "part")),
		X:        plots.Axis{Label: "time since the fault, or its end", Log: true, Unit: plots.Millis},
		Y:        plots.Axis{Label: "living peers in its largest part", Max: 1, Unit: plots.Percent},
	}
	largest := plots.Line{Step: true}
	healed := quantity.MS(r.Times.Healed - r.Times.Ended)
	for _, m := range x.Mend {
		// What was at the instant itself stands at the left edge, since an axis of decades has no zero.
		at := max(quantity.MS(m.After), quantity.MS(x.Mend[1].After)/2)
		if r.Times.Healed < 0 || at < healed {
			largest.Points = append(largest.Points, plots.Point{X: at, Y: float64(m.Largest) / float64(m.Living)})
		}
	}
	if r.Times.Healed >= 0 {
		largest.Points = append(largest.Points, plots.Point{X: healed, Y: 1}, plots.Point{X: healed * 2, Y: 1})
		c.Marks = append(c.Marks, plots.Mark{At: healed, Name: "one mesh, after " + quantity.Time(r.Times.Healed-r.Times.Ended)})
	}
	c.Lines = []plots.Line{largest}
	return c
}

func hops(r *sim.Run, x *sim.Recording, how string) plots.Chart {
	return plots.Chart{
		Name: "hops", Title: "How many links from the publisher", Subtitle: fmt.Sprintf("%s; the last receiver is %s away", how, quantity.Count(len(x.Hops)-1, "link")),
		X: plots.Axis{Label: "links that the message came over"}, Y: plots.Axis{Label: "deliveries", Unit: plots.Percent},
		Lines: []plots.Line{shares("", x.Hops)},
	}
}

func degrees(r *sim.Run, x *sim.Recording, how string) plots.Chart {
	return plots.Chart{
		Name: "degree", Title: "How many links peers have in the end", Subtitle: how,
		X: plots.Axis{Label: "links"}, Y: plots.Axis{Label: "peers", Unit: plots.Percent},
		Lines: []plots.Line{
			shares(fmt.Sprintf("out: that it opened (at most %d)", r.Plan.Links), x.Out),
			shares(fmt.Sprintf("in: that it serves (at most %d)", r.Plan.Serve), x.In),
		},
	}
}

// shares is what share of all there is of each whole number.
func shares(name string, counts []int) plots.Line {
	l, all := plots.Line{Name: name, Dots: true}, 0
	for _, n := range counts {
		all += n
	}
	for i, n := range counts {
		l.Points = append(l.Points, plots.Point{X: float64(i), Y: float64(n) / float64(all)})
	}
	return l
}

func copiesOver(r *sim.Run, x *sim.Recording, how string) plots.Chart {
	line := plots.Line{Points: perDelivery(x.Copies, uint64(max(1, r.Figures.Living-1)))}
	c := plots.Chart{
		Name: "copies", Title: "Copies of a message that peers receive, for each that they need", Subtitle: how,
		X: plots.Axis{Label: "virtual time", Unit: plots.Millis}, Y: plots.Axis{Label: "copies per delivery"},
		Lines: []plots.Line{line},
	}
	if n := len(line.Points); n > 0 {
		most := 2.0
		for _, p := range line.Points {
			most = max(most, p.Y*1.1)
		}
		c.X.Min, c.X.Max, c.Y.Max = line.Points[0].X, max(line.Points[n-1].X, line.Points[0].X+1), most
	}
	t := &r.Times
	if t.Broke >= 0 {
		m := plots.Mark{At: quantity.MS(t.Broke), Name: broke(&r.Plan)}
		if t.Ended > t.Broke {
			m.Until = quantity.MS(t.Ended)
		}
		c.Marks = append(c.Marks, m)
	}
	if t.Healed >= 0 {
		c.Marks = append(c.Marks, plots.Mark{At: quantity.MS(t.Healed), Name: "one mesh"})
	}
	return c
}

// perDelivery is how many copies there were for each delivery. Each point stands for at least so many deliveries, since few
// say nothing.
func perDelivery(samples []sim.CopySample, least uint64) (points []plots.Point) {
	var sum sim.CopySample
	for _, s := range samples {
		sum.Until, sum.Copies, sum.Delivered = s.Until, sum.Copies+s.Copies, sum.Delivered+s.Delivered
		if sum.Delivered >= least {
			points = append(points, plots.Point{X: quantity.MS(sum.Until), Y: float64(sum.Copies) / float64(sum.Delivered)})
			sum = sim.CopySample{}
		}
	}
	return points
}
