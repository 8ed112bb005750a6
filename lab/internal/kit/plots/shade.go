package plots

import (
	"image/color"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
)

// Shade is a state that held during some periods. They are tinted behind the curves, and the legend names the tint.
type Shade struct {
	Name    string
	Periods [][2]float64 // Each has its beginning and its end on the horizontal axis.
}

// tints are translucent, so that they suit a light and a dark page. Each is stronger than the one before.
var tints = []tint{{0xF0, 0xE4, 0x42, 0x40}, {0x80, 0x80, 0x88, 0x40}, {0xCC, 0x50, 0xA0, 0x80}}

// leastShade is the width of the shortest period, which would otherwise be invisible.
const leastShade = 1.5

type tint color.NRGBA

func (t tint) fill(c *draw.Canvas, r vg.Rectangle) {
	c.SetColor(color.NRGBA(t))
	c.Fill(r.Path())
}

// Thumbnail makes a tint a plot.Thumbnailer.
func (t tint) Thumbnail(c *draw.Canvas) { t.fill(c, c.Rectangle) }

func (c Chart) shadeLegend() plot.Legend {
	legend := newLegend()
	for i, s := range c.Shades {
		if len(s.Periods) > 0 {
			legend.Add(s.Name, tints[i%len(tints)])
		}
	}
	return legend
}

func (c Chart) drawShades(inside *draw.Canvas, x func(float64) vg.Length) {
	for i, s := range c.Shades {
		for _, period := range s.Periods {
			left := max(x(period[0]), inside.Min.X)
			right := min(max(x(period[1]), left+leastShade), inside.Max.X)
			tints[i%len(tints)].fill(inside, vg.Rectangle{Min: vg.Point{X: left, Y: inside.Min.Y}, Max: vg.Point{X: right, Y: inside.Max.Y}})
		}
	}
}
