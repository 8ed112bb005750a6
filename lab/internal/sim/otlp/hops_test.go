package otlp

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"hearsay/lab/internal/sim"
)

const slowLink = 40 * time.Millisecond

// hopsOfOneMessage returns the spans of one message among eight peers, by their IDs. Everything that peer-8 receives is delayed
// by slowLink. The clock of each peer is wrong by skew times its number.
func hopsOfOneMessage(t *testing.T, skew time.Duration) map[string]span {
	t.Helper()
	w := sim.New(sim.Config{Seed: 1, Sampled: true, Links: 2})
	tr := New(1)
	w.Watch(tr)
	var hosts []*sim.Host
	for i := range 8 {
		h := w.Add(sim.Options{})
		h.SetClock(time.Duration(i) * skew)
		h.Start()
		hosts = append(hosts, h)
	}
	w.Run(5 * time.Second)
	for _, h := range hosts[:7] {
		w.Spoil(h, hosts[7], sim.Spoiling{Delay: slowLink})
	}
	w.Run(time.Minute) // The smoothed round-trip times adapt.
	if _, err := hosts[0].Publish([]byte("hello")); err != nil {
		t.Fatal(err)
	}
	w.Run(time.Second)
	byID := map[string]span{}
	for _, s := range read(t, tr) {
		if s.Name == "publish mesh" || s.get("hearsay.outcome") == "delivered" {
			byID[s.SpanID] = s
		}
	}
	if len(byID) != 8 {
		t.Fatalf("the message has %d spans", len(byID))
	}
	return byID
}

func nanoseconds(t *testing.T, text string) time.Duration {
	t.Helper()
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	return time.Duration(n)
}

func (s *span) estimated() bool { return s.has("hearsay.estimated") }

func (s *span) has(key string) bool {
	return slices.ContainsFunc(s.Attributes, func(a attribute) bool { return a.Key == key })
}

func TestWithOneClockEachHopBeginsWhereItsParentEnds(t *testing.T) {
	spans := hopsOfOneMessage(t, 0)
	for _, s := range spans {
		if s.Name != "process mesh" {
			continue
		}
		start := nanoseconds(t, s.StartTimeUnixNano)
		gap := start - nanoseconds(t, spans[s.ParentSpanID].EndTimeUnixNano)
		lasts := nanoseconds(t, s.EndTimeUnixNano) - start
		early := start < nanoseconds(t, spans[s.ParentSpanID].StartTimeUnixNano)
		if early || gap.Abs() > time.Microsecond || s.estimated() {
			t.Errorf("the hop to %s begins %v after its parent's end; it is estimated: %t", s.service, gap, s.estimated())
		}
		if slow := lasts >= slowLink; lasts <= 0 || slow != (s.service == "peer-8") {
			t.Errorf("the hop to %s lasts %v", s.service, lasts)
		}
	}
}

func TestBetweenTwoClocksAHopIsHalfOfTheRoundTrip(t *testing.T) {
	for _, s := range hopsOfOneMessage(t, 3*time.Millisecond) {
		if s.Name != "process mesh" {
			continue
		}
		want := time.Duration(0)
		if s.service == "peer-8" {
			want = slowLink / 2
		}
		lasts := nanoseconds(t, s.EndTimeUnixNano) - nanoseconds(t, s.StartTimeUnixNano)
		if !s.estimated() || lasts <= 0 || (lasts-want).Abs() > time.Millisecond {
			t.Errorf("the hop to %s lasts %v, want about %v; it is estimated: %t", s.service, lasts, want, s.estimated())
		}
	}
}

// The links are slow in one direction only, so half of a round trip is longer than a duplicate takes.
func TestWithOneClockNoDuplicateBeginsBeforeItsParent(t *testing.T) {
	w := sim.New(sim.Config{Seed: 1, Sampled: true, Flood: true})
	tr := New(1)
	w.Watch(tr)
	var hosts []*sim.Host
	for range 4 {
		h := w.Add(sim.Options{})
		h.Start()
		for _, earlier := range hosts {
			w.Spoil(h, earlier, sim.Spoiling{Delay: slowLink})
		}
		hosts = append(hosts, h)
	}
	w.Run(time.Minute)
	if _, err := hosts[0].Publish([]byte("hello")); err != nil {
		t.Fatal(err)
	}
	w.Run(time.Second)
	starts := map[string]time.Duration{}
	var duplicates []span
	for _, s := range read(t, tr) {
		starts[s.SpanID] = nanoseconds(t, s.StartTimeUnixNano)
		if s.get("hearsay.outcome") == "duplicate" && s.Name == "process mesh" {
			duplicates = append(duplicates, s)
		}
	}
	if len(duplicates) == 0 {
		t.Fatal("the flood has made no duplicate")
	}
	for _, s := range duplicates {
		parentStart, found := starts[s.ParentSpanID]
		if !found {
			t.Errorf("the trace lacks the span %q, which is the parent of a duplicate at %s", s.ParentSpanID, s.service)
		}
		if early := parentStart - starts[s.SpanID]; early > 0 {
			t.Errorf("a duplicate at %s begins %v before its parent", s.service, early)
		}
	}
}

func TestAPeerThatStartsLaterLeavesAMessagesTraceAlone(t *testing.T) {
	for _, options := range []sim.Options{{}, {History: true}, {Data: true}} {
		w := sim.New(sim.Config{Seed: 1, Sampled: true})
		tr := New(1)
		w.Watch(tr)
		first := w.Add(options)
		first.Start()
		w.Run(5 * time.Second)
		if _, err := first.Publish([]byte("hello")); err != nil {
			t.Fatal(err)
		}
		w.Run(10 * time.Second)
		w.Add(options).Start()
		w.Run(10 * time.Second)
		byName := map[string]span{}
		for _, s := range read(t, tr) {
			byName[s.Name] = s
		}
		message := byName["publish mesh"].TraceID
		hop := byName["process mesh"]
		if hop.get("hearsay.reason") != "history" || hop.has("hearsay.late") {
			t.Errorf("with %+v, the hop has the attributes %+v", options, hop.Attributes)
		}
		if hop.TraceID == message || hop.ParentSpanID != "" || len(hop.Links) != 1 || hop.Links[0].TraceID != message {
			t.Errorf("with %+v, the hop is not in its own trace with a link to %s: %+v", options, message, hop)
		}
	}
}
