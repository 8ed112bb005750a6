package gauge

import (
	"testing"
	"time"
)

// reads are so many samples of one kind.
type reads struct {
	count, bytes int
	waited       time.Duration
}

const packet = 1448

var (
	twoMegabit = reads{batch, packet, 6 * time.Millisecond}
	flood      = reads{batch, 64 << 10, 0}
)

func TestTheVerdictGoesByTheWaitOfMostReads(t *testing.T) {
	afterALoss := reads{3, 64 << 10, 0}
	for name, c := range map[string]struct {
		reads []reads
		want  Verdict
	}{
		"nothing has come":                {nil, Unknown},
		"too little has trickled in":      {[]reads{{batch - 1, packet, time.Second}}, Unknown},
		"a line of 2 Mbit/s":              {[]reads{twoMegabit}, Narrow},
		"a line of 30 Mbit/s":             {[]reads{{batch, packet, 400 * time.Microsecond}}, Narrow},
		"a line of 100 Mbit/s":            {[]reads{{50 * batch, packet, 120 * time.Microsecond}}, Wide},
		"a flood":                         {[]reads{flood}, Wide},
		"a short burst":                   {[]reads{{batch, 16 << 10, 0}}, Unknown},
		"the process was paused":          {[]reads{flood, {1, packet, time.Minute}, flood}, Wide},
		"most reads lose the processor":   {[]reads{flood, {5, 64 << 10, time.Second}, {3, 64 << 10, 0}}, Wide},
		"a narrow line has a busy reader": {[]reads{{2, 20 * packet, 0}, {6, packet, 6 * time.Millisecond}}, Narrow},
		"the line narrows after a flood":  {[]reads{flood, twoMegabit}, Narrow},
		"the line widens":                 {[]reads{twoMegabit, flood}, Wide},
		"TCP hands over what it held":     {[]reads{twoMegabit, afterALoss, {5, packet, 6 * time.Millisecond}}, Narrow},
		"it does so time and again": {
			[]reads{afterALoss, {13, packet, time.Second}, afterALoss, {13, packet, time.Second}, afterALoss, {5, packet, time.Second}}, Narrow,
		},
	} {
		var g Gauge
		told := Unknown
		for _, r := range c.reads {
			for range r.count {
				if g.Add(time.Unix(1, 0), r.bytes, r.waited) {
					told = g.Verdict
				}
			}
		}
		if g.Verdict != c.want || told != c.want {
			t.Errorf("%s: the line is %v, and the last change was to %v; want %v", name, g.Verdict, told, c.want)
		}
	}
}

func TestAReadingHasTheRateAndItsTime(t *testing.T) {
	var g Gauge
	for i := range int64(batch) {
		g.Add(time.Unix(i, 0), 1500, 6*time.Millisecond)
	}
	if want := (Reading{Narrow, 250_000, time.Unix(batch-1, 0)}); g.Reading != want {
		t.Errorf("got %+v, want %+v", g.Reading, want)
	}
}
