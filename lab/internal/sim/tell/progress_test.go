package tell

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/lab/internal/kit/plots"
	"hearsay/lab/internal/sim"
)

// A moment in which hardly anything is delivered is no peak of what messages cost.
func TestCopiesPerDelivery(t *testing.T) {
	sample := func(ms int, copies, delivered uint64) sim.CopySample {
		return sim.CopySample{Until: time.Duration(ms) * time.Millisecond, Copies: copies, Delivered: delivered}
	}
	got := perDelivery([]sim.CopySample{sample(250, 100, 100), sample(500, 0, 0), sample(750, 9, 1), sample(1000, 191, 99), sample(1250, 50, 1)}, 100)
	if want := []plots.Point{{X: 250, Y: 1}, {X: 1000, Y: 2}}; !slices.Equal(got, want) {
		t.Errorf("the points are %v, want %v", got, want)
	}
}

// One redraw is one write: a bar that is written twice flickers.
func TestABarIsDrawnOnce(t *testing.T) {
	var w writes
	p := &Progress{to: &w}
	for i := range 3 {
		w, p.drawn = nil, time.Time{}
		p.Show("step %d", i)
		if len(w) != 1 || strings.Count(w[0], "step") != 1 || !strings.Contains(w[0], fmt.Sprintf("step %d", i)) {
			t.Errorf("step %d is drawn by %q", i, []string(w))
		}
	}
	w = nil
	if p.Show("too soon"); len(w) > 0 {
		t.Errorf("it is drawn again at once, by %q", []string(w))
	}
	p.Done()
	if len(w) != 1 || w[0] != clear {
		t.Errorf("it is taken away by %q", []string(w))
	}
}

// writes are what was written, by call.
type writes []string

func (w *writes) Write(b []byte) (int, error) {
	*w = append(*w, string(b))
	return len(b), nil
}

// Nobody looks at a bar in a pipe, and nothing may get into what is read there.
func TestNoBarWithoutATerminal(t *testing.T) {
	if NewProgress(io.Discard) != nil {
		t.Error("there is a bar in a buffer")
	}
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	defer w.Close()
	bar := NewProgress(w)
	if bar != nil {
		t.Error("there is a bar in a pipe")
	}
	bar.Show("half")
	bar.Done()
}
