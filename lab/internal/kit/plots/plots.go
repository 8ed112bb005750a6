// Package plots draws the lab's pictures, for the simulator and for the reports of runs. Every picture has a title that says
// what is seen, axes with their units, a legend, and colours that everybody can tell apart (Okabe and Ito's), with dashes for print.
package plots

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
	"gonum.org/v1/plot/vg/vgimg"
	"gonum.org/v1/plot/vg/vgsvg"

	"hearsay/internal/quantity"
)

type Point struct{ X, Y float64 }

// Line is one curve. Points are drawn in their order.
type Line struct {
	Name   string // in the legend; a curve without one is not in it
	Points []Point
	Step   bool // each value holds until the next
	Dots   bool // mark each point: few were measured
	Faint  bool // for what is there to compare with
	// Scatter draws small dots and no line, for many points without an order.
	Scatter bool
}

// Mark is something that happened: a line across the picture, or a band if it lasted.
type Mark struct {
	At, Until float64 // Until 0 is none
	Name      string
	Bad       bool // It is drawn in red.
}

type Axis struct {
	Label    string // with the unit
	Min, Max float64
	Log      bool // to the base of ten
	Unit     Unit // how the numbers at the axis are written
}

type Unit int

const (
	Plain   Unit = iota
	Percent      // 0.5 is 50 %
	Millis       // 0.5 is 0.5 ms, 60000 is 1 min
)

type Chart struct {
	Name     string // of its files
	Title    string // what is seen
	Subtitle string // how it came about
	X, Y     Axis
	Lines    []Line
	Marks    []Mark
	Shades   []Shade
	Wide     bool // It takes the whole width of a page.
}

func (c Chart) size() (w, h vg.Length) {
	if c.Wide {
		return 1.5 * width, 1.25 * height
	}
	return width, height
}

// The size of pictures: as wide as a page's text, with letters that can be read there.
const (
	width  = 7.2 * vg.Inch
	height = 4.2 * vg.Inch
	dpi    = 150
)

// Write writes each picture as NAME.svg and NAME.png, and returns the names. Pictures without data are left out.
func Write(dir string, charts ...Chart) (names []string, err error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	for _, c := range charts {
		svg, err := SVG(c)
		if err != nil {
			return names, err
		}
		if svg == nil {
			continue
		}
		pixels := vgimg.NewWith(vgimg.UseWH(c.size()), vgimg.UseDPI(dpi))
		var png bytes.Buffer
		c.draw(draw.New(pixels))
		if _, err := (vgimg.PngCanvas{Canvas: pixels}).WriteTo(&png); err != nil {
			return names, err
		}
		for ext, data := range map[string][]byte{".svg": svg, ".png": png.Bytes()} {
			if err := os.WriteFile(filepath.Join(dir, c.Name+ext), data, 0o644); err != nil {
				return names, err
			}
		}
		names = append(names, c.Name)
	}
	return names, nil
}

// SVG is a picture as shapes, or nil if there is nothing to draw.
func SVG(c Chart) ([]byte, error) {
	shapes := vgsvg.New(c.size())
	if !c.draw(draw.New(shapes)) {
		return nil, nil
	}
	var b bytes.Buffer
	if _, err := shapes.WriteTo(&b); err != nil {
		return nil, fmt.Errorf("picture %s: %w", c.Name, err)
	}
	return family.ReplaceAll(b.Bytes(), []byte("font-family:Liberation Sans,Arial,Helvetica,sans-serif")), nil
}

// family is the font that pictures are measured with. The letters of the others are as wide.
var family = regexp.MustCompile(`font-family:Liberation Sans[^;"]*`)

// Times is the curve of which share of some things had happened after so long, in at most maxSteps steps.
func Times(name string, took []time.Duration, of int) Line {
	took = slices.Sorted(slices.Values(took))
	l := Line{Name: name, Step: true, Dots: len(took) <= fewDots}
	drawn := 0
	for i, d := range took {
		x := quantity.MS(max(d, 10*time.Microsecond)) // an axis of decades has no zero
		if i == 0 {
			l.Points = append(l.Points, Point{x, 0})
		}
		if i+1 == len(took) || took[i+1] != d && i-drawn >= len(took)/maxSteps {
			l.Points = append(l.Points, Point{x, float64(i+1) / float64(of)})
			drawn = i
		}
	}
	return l
}

const (
	maxSteps = 300
	fewDots  = 12
)
