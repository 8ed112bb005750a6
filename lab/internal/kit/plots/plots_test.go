package plots

import (
	"bytes"
	"image/png"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

func chart() Chart {
	return Chart{
		Name: "coverage", Title: "Who has heard it?", Subtitle: "Ten peers",
		X: Axis{Label: "after publishing", Log: true, Unit: Millis}, Y: Axis{Label: "peers", Max: 1, Unit: Percent},
		Lines: []Line{
			{Name: "while nothing is broken", Step: true, Points: []Point{{0.2, 0.1}, {1, 0.5}, {3, 1}}},
			{Name: "the first after the fault", Dots: true, Points: []Point{{0.2, 0}, {10, 0.3}, {300, 1}}},
		},
		Marks: []Mark{{At: 20, Name: "healed"}, {At: 25, Name: "told"}, {At: 0.5, Until: 2, Name: "cut"}, {At: 0, Name: "at once"}},
	}
}

func TestPicturesAreWritten(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "new", "folder")
	nothing := chart()
	nothing.Lines = []Line{{Points: []Point{{math.NaN(), 1}, {math.Inf(1), 1}, {-1, 1}}}} // an axis of decades has no -1
	point := Chart{Name: "point", Lines: []Line{{Points: []Point{{1, 1}}}}}
	if names, err := Write(dir, nothing, chart(), point); err != nil || !slices.Equal(names, []string{"coverage", "point"}) {
		t.Fatal(names, err)
	}
	for _, name := range []string{"coverage", "point"} {
		b, err := os.ReadFile(filepath.Join(dir, name+".png"))
		if err != nil {
			t.Fatal(err)
		}
		img, err := png.Decode(bytes.NewReader(b))
		if err != nil {
			t.Fatal(err)
		}
		if s := img.Bounds().Size(); s.X != 1080 || s.Y != 630 {
			t.Errorf("%s is %v pixels large", name, s)
		}
	}
	svg, err := os.ReadFile(filepath.Join(dir, "coverage.svg"))
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{"Who has heard it?", "Ten peers", "peers", "100 %", "1 ms", "10 ms", "healed", "the first after the fault", "Arial"} {
		if !strings.Contains(string(svg), text) {
			t.Errorf("the SVG does not say %q", text)
		}
	}
}

// The same data are the same picture, byte for byte: a report that is made again is no news.
func TestPicturesAreTheSame(t *testing.T) {
	a, err := SVG(chart())
	if b, _ := SVG(chart()); err != nil || !bytes.Equal(a, b) {
		t.Errorf("drawn twice, it differs: %v", err)
	}
}

func TestNumbersAtAnAxis(t *testing.T) {
	for _, test := range []struct {
		unit Unit
		v    float64
		want string
	}{
		{Plain, 0, "0"}, {Plain, 1234567, "1,234,567"}, {Plain, -1000, "-1,000"}, {Plain, 0.1 + 0.2, "0.3"}, {Plain, 999, "999"},
		{Percent, 1, "100 %"}, {Percent, 0.125, "12.5 %"},
		{Millis, 0, "0"}, {Millis, 0.05, "50 µs"}, {Millis, 0.1, "0.1 ms"}, {Millis, 200, "200 ms"}, {Millis, 1500, "1.5 s"}, {Millis, 120_000, "2 min"},
	} {
		if got := (Axis{Unit: test.unit}).write(test.v); got != test.want {
			t.Errorf("%v is written %q, want %q", test.v, got, test.want)
		}
	}
}

func TestTicks(t *testing.T) {
	labels := func(a Axis, least, most float64) (s string) {
		for _, tick := range a.Ticks(least, most) {
			if tick.Label != "" {
				s += tick.Label + " "
			}
		}
		return strings.TrimSpace(s)
	}
	for _, test := range []struct {
		axis        Axis
		least, most float64
		want        string
	}{
		{Axis{Unit: Percent}, 0, 1, "0 % 20 % 40 % 60 % 80 % 100 %"},
		{Axis{Log: true, Unit: Millis}, 0.1, 1000, "0.1 ms 1 ms 10 ms 100 ms 1 s"},
		{Axis{Log: true, Unit: Millis}, 0.5, 20, "0.5 ms 1 ms 2 ms 5 ms 10 ms 20 ms"}, // decades alone would be two
		{Axis{}, 0, 9, "0 2 4 6 8"},
		{Axis{}, 0.3, 4.7, "1 2 3 4"}, // whole things are not halved
		{Axis{}, 0, 0.7, "0 0.2 0.4 0.6"},
	} {
		if got := labels(test.axis, test.least, test.most); got != test.want {
			t.Errorf("from %v to %v: %s, want %s", test.least, test.most, got, test.want)
		}
	}
}

func TestTimes(t *testing.T) {
	const ms = time.Millisecond
	l := Times("", []time.Duration{3 * ms, ms, 2 * ms, 2 * ms}, 5)
	if want := []Point{{1, 0}, {1, 0.2}, {2, 0.6}, {3, 0.8}}; !slices.Equal(l.Points, want) {
		t.Errorf("%v, want %v", l.Points, want)
	}
	if l := Times("", nil, 1); len(l.Points) != 0 {
		t.Errorf("of nothing: %v", l.Points)
	}
	many := make([]time.Duration, 100_000)
	for i := range many {
		many[i] = time.Duration(i) * ms
	}
	l = Times("", many, len(many))
	if n := len(l.Points); n > maxSteps+2 || l.Points[n-1].Y != 1 {
		t.Errorf("of many it has %d points, and ends with %v", n, l.Points[n-1])
	}
}
