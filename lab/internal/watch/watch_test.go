package watch_test

import (
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"

	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/fleet/simfleet"
	"hearsay/lab/internal/kit/otlp"
	"hearsay/lab/internal/watch"
)

// lab is a simulated mesh that lives, and who watches it.
type lab struct {
	*testing.T
	*simfleet.Fleet
	*watch.Watch
}

func start(t *testing.T, peers int) lab {
	t.Helper()
	w, err := watch.New(watch.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(w.Close)
	c, err := simfleet.Config(fleet.Config{}, 1)
	if err != nil {
		t.Fatal(err)
	}
	f := simfleet.Live(c, w.Take)
	t.Cleanup(func() { f.Close() })
	w.Follow(f)
	if err := f.Do(t.Context(), fleet.New(f.Peers(), peers)); err != nil {
		t.Fatal(err)
	}
	l := lab{t, f, w}
	l.until("meshed", func(s *watch.State) bool { return s.Figures.Meshed && len(s.Peers) == peers })
	return l
}

// until waits until the state is as wanted.
func (l lab) until(what string, ok func(*watch.State) bool) *watch.State {
	l.Helper()
	ctx, cancel := context.WithTimeout(l.Context(), 20*time.Second)
	defer cancel()
	var s *watch.State
	if err := l.Watch.Until(ctx, func(m *watch.Model) bool { s = m.State(); return ok(s) }); err != nil {
		b, _ := json.Marshal(s)
		l.Fatalf("not %s: %v\n%s", what, err, b)
	}
	return s
}

func (l lab) must(err error) {
	l.Helper()
	if err != nil {
		l.Fatal(err)
	}
}

// spans are those of a trace, the earlier first.
func (l lab) spans(trace string) (spans []*tracepb.Span) {
	l.Helper()
	id, err := otlp.ParseTraceID(trace)
	l.must(err)
	for _, rs := range l.Store().Spans(id) {
		spans = append(spans, rs.ScopeSpans[0].Spans...)
	}
	slices.SortFunc(spans, func(a, b *tracepb.Span) int {
		return cmp.Or(cmp.Compare(a.StartTimeUnixNano, b.StartTimeUnixNano), cmp.Compare(a.EndTimeUnixNano, b.EndTimeUnixNano))
	})
	return spans
}

// TestWatch follows a mesh that lives: a message is traced, a fault is a span that the heals link to, subscribers
// hear of it all, and it can be replayed.
func TestWatch(t *testing.T) {
	l := start(t, 6)
	began := l.State()
	p, err := l.Publish(t.Context(), 2, []byte("hello"))
	l.must(err)
	l.until("heard and traced", func(s *watch.State) bool {
		n := len(s.Messages)
		return n > 0 && s.Messages[n-1].Heard == 5 && s.Messages[n-1].Traced
	})
	a, err := l.Explain(p.ID)
	l.must(err)
	if a.Heard != 5 || a.Owed != 5 || len(a.Tree) != 6 || a.Tree[0].Peer != 2 || a.Trace == "" {
		t.Errorf("%+v", a)
	}
	// The model sees a span before the store keeps it.
	l.until("stored", func(*watch.State) bool { return len(l.spans(a.Trace)) >= 6 })
	if spans := l.spans(a.Trace); len(spans) < 6 || spans[0].Name != "publish mesh" {
		t.Errorf("the trace is %+v", spans)
	}
	l.must(l.Do(t.Context(), fleet.Of(fleet.Kill, 4)))
	s := l.until("healed", func(s *watch.State) bool {
		f := s.Faults
		return len(f) > 0 && f[len(f)-1].Traced && slices.ContainsFunc(s.Heals, func(h watch.Heal) bool {
			return len(f[len(f)-1].Heals) > 0 && h.Number == f[len(f)-1].Heals[0] && h.Trace != ""
		})
	})
	f := s.Faults[len(s.Faults)-1]
	spans := l.spans(f.Trace)
	root := slices.IndexFunc(spans, func(span *tracepb.Span) bool { return len(span.ParentSpanId) == 0 })
	kill := slices.IndexFunc(spans, func(span *tracepb.Span) bool { return span.Name == "fault kill" })
	if root < 0 || spans[root].Name != "peer-4 was killed" || kill < 0 || !strings.Contains(fmt.Sprint(spans[kill].Attributes), "kill 4") {
		t.Errorf("the fault's trace is %+v", spans)
	}
	heal := s.Heals[slices.IndexFunc(s.Heals, func(h watch.Heal) bool { return h.Number == f.Heals[0] })]
	links := 0
	for _, span := range l.spans(heal.Trace) {
		for _, link := range span.Links {
			if hex.EncodeToString(link.TraceId) == f.Trace {
				links++
			}
		}
	}
	if links != 1 {
		t.Errorf("%d spans of the heal's trace link to the fault", links)
	}
	l.subscriber(began.Seq)
	l.replays(began.At)
}

// subscriber reads what has changed, and finds the message, the death and the lost links in it.
func (l lab) subscriber(after uint64) {
	l.Helper()
	wanted := []string{`"text":"hello"`, `"ended":"kill"`, `"gone":[{`, `"kind":"kill"`, `"healed_ms"`}
	patience, enough := context.WithTimeout(l.Context(), 20*time.Second)
	defer enough()
	// Changes are gathered for a moment before they are told, so the last may be yet to come.
	var all strings.Builder
	for missing := wanted; len(missing) > 0; {
		list, ok, err := l.After(patience, after)
		if !ok || err != nil || len(list) == 0 {
			l.Fatalf("no change tells of %s: %v, %v, %v", missing, list, ok, err)
		}
		for _, c := range list {
			if after++; c.Seq != after {
				l.Errorf("after %d comes %d", after-1, c.Seq)
			}
			all.Write(c.JSON)
		}
		missing = slices.DeleteFunc(slices.Clone(wanted), func(s string) bool { return strings.Contains(all.String(), s) })
	}
	ctx, cancel := context.WithCancel(l.Context())
	cancel()
	if _, _, err := l.After(ctx, 1<<40); err != context.Canceled {
		l.Errorf("waiting for what is not there ends with %v", err)
	}
}

// replays goes back to before the peer was killed.
func (l lab) replays(to float64) {
	l.Helper()
	r := l.Replay(time.UnixMicro(int64(to*1000)), time.Minute)
	var s watch.State
	if err := json.Unmarshal(r.State, &s); err != nil || len(r.Batches) == 0 || r.Newest <= r.Oldest {
		l.Fatalf("%v, %+v", err, r)
	}
	alive := map[int]bool{}
	for _, p := range s.Peers {
		alive[p.Number] = p.Alive
	}
	sawAlive := alive[4]
	for _, raw := range r.Batches {
		var b watch.Batch
		l.must(json.Unmarshal(raw, &b))
		for _, p := range b.Peers {
			sawAlive = sawAlive || p.Number == 4 && p.Alive
			alive[p.Number] = p.Alive
		}
	}
	if !sawAlive || alive[4] || !alive[3] {
		l.Errorf("the replay ends with %v", alive)
	}
}

// TestNobody is watched in vain: everything answers, and ends.
func TestNobody(t *testing.T) {
	w, err := watch.New(watch.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := w.Explain("last"); err == nil || !strings.Contains(err.Error(), "lab send") {
		t.Error(err)
	}
	if s := w.State(); s.Peers == nil || s.Links == nil || s.Figures.Peers != 0 {
		t.Errorf("%+v", s)
	}
	if r := w.Replay(time.Now(), time.Minute); r.Batches == nil || r.State != nil {
		t.Errorf("%+v", r)
	}
	w.Close()
	t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", "collector")
	_, err = watch.New(watch.Options{})
	if err == nil || !strings.Contains(err.Error(), "write it as http://host:4317") {
		t.Errorf("a wrong endpoint: %v", err)
	}
}
