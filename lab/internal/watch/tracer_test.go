package watch

import (
	"bytes"
	"fmt"
	"slices"
	"testing"
	"time"

	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"

	"hearsay/internal/nightly"
	"hearsay/internal/testkit"
	"hearsay/lab/internal/fleet"
)

// awaitTrace lets time pass until the newest fault has its trace, and returns its spans by their step. The root's is empty.
func (s *stage) awaitTrace() map[string][]*tracepb.Span {
	s.t.Helper()
	f := &s.m.faults.faults.list[len(s.m.faults.faults.list)-1]
	var spans []faultSpan
	s.until("the fault has no trace", traceWithin+time.Second, func() bool {
		spans = append(spans, s.m.tracer.finishTraces(false)...)
		return f.Traced
	})
	return byStep(s.t, f, spans)
}

// byStep sorts the spans of one fault, and checks that they are one tree in which the root lasts as long as any.
func byStep(t *testing.T, f *Fault, spans []faultSpan) map[string][]*tracepb.Span {
	t.Helper()
	steps := map[string][]*tracepb.Span{}
	ids := map[string]bool{}
	for _, span := range spans {
		if !bytes.Equal(span.TraceId, f.span.Trace[:]) {
			continue
		}
		if len(span.ParentSpanId) == 0 && f.Title != "" {
			if span.Name != f.Title || len(ids) > 0 {
				t.Errorf("%q is a root, and the title is %q", span.Name, f.Title)
			}
			ids[string(span.SpanId)] = true
			continue
		}
		step := attrs(span.Attributes).text("hearsay.step")
		steps[step] = append(steps[step], span.Span)
		root := steps[""][0]
		inside := span.StartTimeUnixNano >= root.StartTimeUnixNano && span.EndTimeUnixNano <= root.EndTimeUnixNano
		isChild := step != "" || f.Title != ""
		if ids[string(span.SpanId)] || isChild && (!inside || !ids[string(span.ParentSpanId)]) {
			t.Errorf("%v is no new descendant within %v", span, root)
		}
		ids[string(span.SpanId)] = true
	}
	if len(steps[""]) != 1 {
		t.Fatalf("%s has %d root spans", f.What, len(steps[""]))
	}
	return steps
}

func spanNames(spans []*tracepb.Span) (names []string) {
	for _, span := range spans {
		names = append(names, span.Name)
	}
	slices.Sort(names)
	return names
}

func lasts(span *tracepb.Span) time.Duration {
	return time.Duration(span.EndTimeUnixNano - span.StartTimeUnixNano).Round(time.Microsecond)
}

func TestAFaultOfTheRootIsOneTrace(t *testing.T) {
	testkit.Slow(t)
	nightly.Long(t)
	for seed := range uint64(10) {
		for _, kind := range []fleet.FaultKind{fleet.Kill, fleet.Pause} {
			s := newStage(t, seed, 12)
			s.meshed()
			s.sleep(5 * time.Second)
			root := s.m.Figures().Roots[0]
			var want []string
			for _, p := range s.Peers() {
				if s.m.topology.links[pairOf(p.Number, root)] != nil {
					want = append(want, fmt.Sprintf("peer-%d lost peer-%d", p.Number, root))
				}
			}
			slices.Sort(want)
			s.must(s.Do(t.Context(), fleet.Of(kind, root)))
			steps := s.awaitTrace()
			if got := spanNames(steps[stepNoticed]); !slices.Equal(got, want) {
				t.Errorf("seed %d, %s: noticed are %q, want %q", seed, kind, got, want)
			}
			for _, span := range steps[stepNoticed] {
				after := attrs(span.Attributes).ms("hearsay.noticed_ms")
				ends := time.Duration(span.EndTimeUnixNano - steps[""][0].StartTimeUnixNano)
				if slow := after > time.Second; slow != (kind == fleet.Pause) || ends < after-time.Microsecond {
					t.Errorf("seed %d, %s: %s after %v, and the span ends after %v", seed, kind, span.Name, after, ends)
				}
			}
			wantRoot := fmt.Sprintf("peer-%d is root", s.m.Figures().Roots[0])
			if got := spanNames(steps[stepRoot]); !slices.Equal(got, []string{wantRoot}) {
				t.Errorf("seed %d, %s: the roots are %q, want %q", seed, kind, got, wantRoot)
			}
			if len(steps[stepWhole]) != 1 || len(steps[stepDial]) == 0 || steps[""][0].Name != "fault "+string(kind) {
				t.Errorf("seed %d, %s: the trace is %v", seed, kind, steps)
			}
			for _, dial := range steps[stepDial] {
				if len(dial.Links) != 1 {
					t.Errorf("seed %d, %s: %s does not link to the peer's span", seed, kind, dial.Name)
				}
			}
			s.sleep(5 * time.Second)
			if more := s.m.tracer.finishTraces(true); len(more) > 0 {
				t.Errorf("seed %d, %s: a finished trace gets %v", seed, kind, more)
			}
		}
	}
}

func TestAPartitionIsOneTraceWithARootOnTheFarSide(t *testing.T) {
	s := newStage(t, 1, 6)
	s.meshed()
	s.sleep(5 * time.Second)
	across := 0
	for k := range s.m.topology.links {
		if k.low <= 3 && k.high > 3 {
			across++
		}
	}
	s.must(s.Do(t.Context(), fleet.Split([]int{1, 2, 3}, []int{4, 5, 6})))
	steps := s.awaitTrace()
	linked := slices.ContainsFunc(steps[stepNoticed], func(span *tracepb.Span) bool { return len(span.Links) == 1 })
	if len(steps[stepNoticed]) != 2*across || !linked || len(steps[stepRoot]) != 1 {
		t.Errorf("%d links were across; noticed are %q, and the roots %q", across, spanNames(steps[stepNoticed]), spanNames(steps[stepRoot]))
	}
	if got := spanNames(steps[stepWhole]); !slices.Equal(got, []string{"each side is whole"}) {
		t.Errorf("it ends with %q", got)
	}
}

func TestAMeshThatStaysBrokenGetsAFailedTrace(t *testing.T) {
	x := circle(t, 6)
	x.kill(100, 6)
	x.m.begin(at(100).Add(traceWithin - time.Millisecond))
	if spans := x.m.tracer.finishTraces(false); len(spans) > 0 {
		t.Fatalf("before any neighbor has noticed, there are %v", spans)
	}
	x.m.begin(at(100).Add(traceWithin))
	if spans := x.m.tracer.finishTraces(false); len(spans) != 2 || spans[1].Status.GetCode() != tracepb.Status_STATUS_CODE_ERROR {
		t.Errorf("the trace is %v", spans)
	}
}

func TestATraceIsBounded(t *testing.T) {
	x := circle(t, 6)
	x.kill(100, 6)
	for n := range maxSteps + 7 {
		x.m.tracer.moves.add(move{kind: stepDial, peer: 1, start: at(float64(101 + n)), end: at(float64(102 + n)), outcome: "failed"})
	}
	spans := x.m.tracer.finishTraces(true)
	if omitted := attrs(spans[1].Attributes).text("hearsay.omitted"); len(spans) != maxSteps+2 || omitted != "7" {
		t.Errorf("there are %d spans, and %q are omitted", len(spans), omitted)
	}
}
