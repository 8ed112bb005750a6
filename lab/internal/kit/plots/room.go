package plots

import (
	"math"
	"slices"

	"gonum.org/v1/plot"
)

// These constants set the margin between the data and the end of an axis. roomShare is a fraction of a linear axis. roomFactor
// is a factor on a logarithmic axis.
const (
	roomShare  = 0.03
	roomFactor = 1.1
)

// extent is the minimum and maximum of some values. If there are no values, least is greater than most.
type extent struct{ least, most float64 }

// extents returns the x and y ranges of the points that can be drawn.
func (c Chart) extents() (x, y extent) {
	x = extent{math.Inf(1), math.Inf(-1)}
	y = x
	for _, l := range c.Lines {
		for _, at := range c.drawable(l) {
			x = extent{min(x.least, at.X), max(x.most, at.X)}
			y = extent{min(y.least, at.Y), max(y.most, at.Y)}
		}
	}
	return x, y
}

func (c Chart) drawable(l Line) []Point {
	return slices.DeleteFunc(slices.Clone(l.Points), func(at Point) bool { return !c.X.fits(at.X) || !c.Y.fits(at.Y) })
}

// makeRoom moves the ends of an axis away from the data, so that the chart's frame hides no point and no flat line segment.
func (a Axis) makeRoom(to *plot.Axis, data extent) {
	if a.Log {
		to.Min = min(to.Min, data.least/roomFactor)
		to.Max = max(to.Max, data.most*roomFactor)
		return
	}
	room := roomShare * (to.Max - to.Min)
	if data.least >= to.Min {
		to.Min = min(to.Min, data.least-room)
	}
	if data.most <= to.Max {
		to.Max = max(to.Max, data.most+room)
	}
}
