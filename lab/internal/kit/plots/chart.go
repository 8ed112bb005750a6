package plots

import (
	"cmp"
	"image/color"
	"slices"

	xfont "golang.org/x/image/font"
	"gonum.org/v1/plot"
	"gonum.org/v1/plot/font"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/text"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
)

// Okabe and Ito's colours, those first that differ most.
var colours = []color.Color{
	color.RGBA{0x00, 0x72, 0xB2, 255}, color.RGBA{0xD5, 0x5E, 0x00, 255}, color.RGBA{0x00, 0x9E, 0x73, 255},
	color.RGBA{0xCC, 0x79, 0xA7, 255}, color.RGBA{0xE6, 0x9F, 0x00, 255}, color.RGBA{0x56, 0xB4, 0xE9, 255},
}

// dotColours are for scatter plots. They go from good to bad.
var dotColours = []color.Color{colours[0], colours[4], colours[1]}

// dashes and glyphs tell curves apart without colours.
var (
	dashes = [][]vg.Length{nil, {7, 3}, {2, 2.5}, {9, 3, 2, 3}}
	glyphs = []draw.GlyphDrawer{draw.CircleGlyph{}, draw.BoxGlyph{}, draw.PyramidGlyph{}, draw.CrossGlyph{}}
)

var (
	ink   = color.Gray{0x22}
	soft  = color.Gray{0x60}
	grid  = color.Gray{0xE2}
	band  = color.Gray{0xEF}
	bad   = color.RGBA{0xC0, 0x1C, 0x28, 255}
	faint = color.Gray{0x9A}
)

// Around a picture, and between its lines of text.
const (
	margin = 14
	skip   = 5
	row    = 12 // of the marks' names
)

func letters(size float64, colour color.Color) text.Style {
	return text.Style{Color: colour, Font: font.From(font.Font{Typeface: "Liberation", Variant: "Sans"}, vg.Length(size)), Handler: plot.DefaultTextHandler}
}

func newLegend() plot.Legend {
	legend := plot.NewLegend()
	legend.Top, legend.Left, legend.TextStyle, legend.ThumbnailWidth, legend.Padding = true, true, letters(9.5, ink), 24, 2
	return legend
}

// draw draws the picture, or reports that there is nothing to draw. From the top: title, subtitle, legend, what the upright axis
// means, the names of the marks, the curves.
func (c Chart) draw(to draw.Canvas) bool {
	p := plot.New()
	p.BackgroundColor = nil
	legend := newLegend()
	if !c.curves(p, &legend) {
		return false
	}
	c.Marks = slices.DeleteFunc(slices.Clone(c.Marks), func(m Mark) bool { return !c.X.fits(m.At) })
	for _, m := range c.Marks {
		p.X.Max = max(p.X.Max, m.At, m.Until)
	}
	x, y := c.extents()
	c.X.set(&p.X, x)
	p.X.Label.Text, p.X.Label.TextStyle.Font, p.X.Label.TextStyle.Color, p.X.Label.Padding = c.X.Label, letters(10, ink).Font, ink, skip
	c.Y.set(&p.Y, y)
	to.SetColor(color.White)
	to.Fill(to.Rectangle.Path())
	to = draw.Crop(to, margin, -margin, margin-4, -margin+2)
	down := func(s text.Style, words string) {
		if s.YAlign = draw.YTop; words != "" {
			to.FillText(s, vg.Point{X: to.Min.X, Y: to.Max.Y}, words)
			to.Max.Y -= s.Height(words) + skip
		}
	}
	title := letters(13, ink)
	title.Font.Weight = xfont.WeightBold
	down(title, c.Title)
	down(letters(9.5, soft), c.Subtitle)
	legend.Draw(to)
	shades := c.shadeLegend()
	shades.Draw(draw.Crop(to, to.Size().X/2, 0, 0, 0))
	to.Max.Y -= max(legend.Rectangle(to).Size().Y, shades.Rectangle(to).Size().Y) + skip
	down(letters(9.5, ink), c.Y.Label)
	c.finish(p, to)
	return true
}

// curves adds the lines, and reports whether there is any.
func (c Chart) curves(p *plot.Plot, legend *plot.Legend) (any bool) {
	for i, l := range c.Lines {
		var xys plotter.XYs
		for _, at := range c.drawable(l) {
			xys = append(xys, plotter.XY(at))
		}
		if len(xys) == 0 {
			continue
		}
		any = true
		if l.Scatter {
			dots := &plotter.Scatter{XYs: xys, GlyphStyle: draw.GlyphStyle{Color: dotColours[i%len(dotColours)], Radius: 1.7, Shape: glyphs[i%len(glyphs)]}}
			p.Add(dots)
			large := *dots
			large.Radius *= 2
			legend.Add(l.Name, &large)
			continue
		}
		line := &plotter.Line{XYs: xys, LineStyle: draw.LineStyle{Color: colours[i%len(colours)], Width: 1.8, Dashes: dashes[i%len(dashes)]}}
		if l.Faint {
			line.LineStyle = draw.LineStyle{Color: faint, Width: 1.3, Dashes: dashes[2]}
		}
		if l.Step {
			line.StepStyle = plotter.PostStep
		}
		if l.Step && c.X.Log {
			last := xys[len(xys)-1]
			line.XYs = append(xys, plotter.XY{X: last.X * 1.2, Y: last.Y}) // a last step up alone may lie in a gap of the dashes
		}
		p.Add(line)
		thumbs := []plot.Thumbnailer{line}
		if l.Dots || len(xys) == 1 { // a line of one point is not drawn
			dots := &plotter.Scatter{XYs: xys, GlyphStyle: draw.GlyphStyle{Color: line.Color, Radius: 3.5, Shape: glyphs[i%len(glyphs)]}}
			p.Add(dots)
			thumbs = append(thumbs, dots)
		}
		if l.Name != "" {
			legend.Add(l.Name, thumbs...)
		}
	}
	return any
}

// finish draws the curves above a grid and bands. The names of marks stand above them, in as many rows as keep them apart.
func (c Chart) finish(p *plot.Plot, to draw.Canvas) {
	slices.SortFunc(c.Marks, func(a, b Mark) int { return cmp.Compare(a.At, b.At) })
	s := letters(9, ink)
	inside := p.DataCanvas(to)
	x, _ := p.Transforms(&inside)
	var ends []vg.Length // of the last name in each row
	rows, lefts := make([]int, len(c.Marks)), make([]vg.Length, len(c.Marks))
	for i, m := range c.Marks {
		lefts[i] = max(inside.Min.X, min(x(m.At)-4, inside.Max.X-s.Width(m.Name)))
		rows[i] = slices.IndexFunc(ends, func(end vg.Length) bool { return end+10 < lefts[i] })
		if rows[i] < 0 {
			rows[i], ends = len(ends), append(ends, 0)
		}
		ends[rows[i]] = lefts[i] + s.Width(m.Name)
	}
	to.Max.Y -= vg.Length(len(ends)) * row
	inside = p.DataCanvas(to)
	x, y := p.Transforms(&inside)
	for _, m := range c.Marks {
		if m.Until > m.At {
			inside.SetColor(band)
			inside.Fill(vg.Rectangle{Min: vg.Point{X: max(x(m.At), inside.Min.X), Y: inside.Min.Y}, Max: vg.Point{X: min(x(m.Until), inside.Max.X), Y: inside.Max.Y}}.Path())
		}
	}
	c.drawShades(&inside, x)
	for _, t := range p.Y.Tick.Marker.Ticks(p.Y.Min, p.Y.Max) {
		if at := y(t.Value); t.Label != "" && inside.ContainsY(at) {
			inside.StrokeLine2(draw.LineStyle{Color: grid, Width: 0.6}, inside.Min.X, at, inside.Max.X, at)
		}
	}
	p.Draw(to)
	for i, m := range c.Marks {
		stroke := draw.LineStyle{Color: soft, Width: 0.9, Dashes: []vg.Length{3, 3}}
		s.Color = ink
		if m.Bad {
			stroke = draw.LineStyle{Color: bad, Width: 1.5}
			s.Color = bad
		}
		for _, at := range []float64{m.At, max(m.At, m.Until)} {
			if inside.ContainsX(x(at)) {
				inside.StrokeLine2(stroke, x(at), inside.Min.Y, x(at), inside.Max.Y+2)
			}
		}
		to.FillText(s, vg.Point{X: lefts[i], Y: inside.Max.Y + 4 + vg.Length(len(ends)-1-rows[i])*row}, m.Name)
	}
}
