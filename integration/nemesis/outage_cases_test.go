package nemesis_test

import (
	"slices"
	"testing"
	"time"
)

func TestOnlyALongOutageWithFullMemoryExcusesALoss(t *testing.T) {
	const from = 100 * time.Second
	long := outage{"x", from, from + longOutage}
	short := outage{"x", from, from + toleratedOutage}
	stays := []visit{{"x", 0}}
	for _, c := range []struct {
		name    string
		outage  outage
		flood   int // messages
		visits  []visit
		written time.Duration // when a2 was
		got     string
		rule    rule // none if a2 may be missing
	}{
		{"the reader is told", long, floodMessages, stays, from, "a1 missed a3", ""},
		{"it passes by", long, floodMessages, []visit{{"y", 0}, {"x", from + time.Second}, {"y", long.To}}, from, "a1 missed a3", ""},
		{"it is not told", long, floodMessages, stays, from, "a1 a3", lostSilently},
		{"a gap is no count", long, floodMessages, stays, from, "a1 gap a3", lost},
		{"the outage is short", short, floodMessages, stays, from, "a1 missed a3", lost},
		{"memory has room", long, floodMessages / 2, stays, from, "a1 missed a3", lost},
		{"the reader is at another peer", long, floodMessages, []visit{{"y", 0}}, from, "a1 missed a3", lost},
		{"it has left before", long, floodMessages, []visit{{"x", 0}, {"y", from - time.Second}}, from, "a1 missed a3", lost},
		{"it comes later", long, floodMessages, []visit{{"y", 0}, {"x", time.Hour}}, from, "a1 missed a3", lost},
		{"the message is written later", long, floodMessages, stays, time.Hour, "a1 missed a3", lost},
	} {
		t.Run(c.name, func(t *testing.T) {
			writes := append(sampleWrites(), slices.Repeat([]write{{Writer: floodWriter("b"), Padded: true}}, c.flood)...)
			writes[1].Begun = c.written
			r := reading{Reader: "r", Writers: []string{"a"}, Visits: c.visits, Got: sampleDeliveries(c.got)}
			var want []anomaly
			if c.rule != "" {
				want = []anomaly{{c.rule, "r", "a2"}}
			}
			found := check(history{Writes: writes, Readings: []reading{r}, Outages: []outage{c.outage}})
			if !slices.Equal(found, want) {
				t.Errorf("%s: found %v, want %v", c.got, found, want)
			}
		})
	}
}
