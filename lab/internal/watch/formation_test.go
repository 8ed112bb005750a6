package watch

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
)

// formationSteps returns the spans of the formation's trace by their step.
func formationSteps(t *testing.T, m *Model) map[string][]*tracepb.Span {
	t.Helper()
	spans := m.formation.trace()
	if len(spans) == 0 {
		t.Fatal("the formation has no trace")
	}
	for _, s := range spans[1:] {
		s.Name = s.service + " " + s.Name // Jaeger's rows read like this.
	}
	return byStep(t, &Fault{span: refOf(spans[0].Span)}, spans)
}

// traced reports a span of peer n with the given keys and values.
func (x *tale) traced(n int, name string, start, end float64, pairs ...string) {
	x.m.Span(x.id(n), x.spanOf(x.words(start, n, ""), name, start, end, textAttrs(pairs...)...))
}

func TestTheFormationHasEveryPeerAndEveryLink(t *testing.T) {
	for _, peers := range []int{2, 6, 50} {
		s := newStage(t, 1, peers)
		s.meshed()
		s.sleep(time.Second)
		steps := formationSteps(t, s.m)
		if len(steps[stepAnnounce]) != peers || !s.m.formation.complete() {
			t.Errorf("%d peers have the rows %q", peers, spanNames(steps[stepAnnounce]))
		}
		dials := spanNames(steps[stepDial])
		for _, l := range s.m.Topology().Links {
			if want := fmt.Sprintf("peer-%d dialled peer-%d: linked", l.From, l.To); !slices.Contains(dials, want) {
				t.Errorf("%q is not among %q", want, dials)
			}
		}
	}
}

func TestTheFormationHasOutcomesAtTrueTimesAndEndsAtAFault(t *testing.T) {
	x := newTale(t, 3)
	x.traced(1, spanAnnounce, 10, 10, attrWhy, "start")
	x.traced(1, spanDiscover, 20, 20, attrPeer, x.id(3), attrReason, "new-peer")
	x.traced(1, spanDiscover, 30, 30, attrPeer, x.id(2), attrReason, "new-peer")
	x.traced(1, spanDial, 20, 25, attrPeer, x.id(3), attrOutcome, "refused", attrReason, "full")
	x.link(37, 1, 2)
	if x.m.formation.complete() {
		t.Error("the formation does not wait for the span of a link")
	}
	x.traced(1, spanDial, 30, 37, attrPeer, x.id(2), attrOutcome, "linked")
	x.kill(100, 2)
	x.link(101, 1, 3)

	steps := formationSteps(t, x.m)
	var got []string
	for _, s := range slices.Concat(steps[""], steps[stepAnnounce], steps[stepDial]) {
		got = append(got, fmt.Sprint(unixNano(s.StartTimeUnixNano).Sub(taleBegan), " +", lasts(s), " ", s.Name))
		for _, e := range s.Events {
			got = append(got, fmt.Sprint(unixNano(e.TimeUnixNano).Sub(taleBegan), " ", e.Name))
		}
	}
	want := []string{
		"10ms +27ms the mesh formed",
		"10ms +27ms peer-1 announced, found peer-2,3",
		"20ms discovered peer-3",
		"30ms discovered peer-2",
		"20ms +5ms peer-1 dialled peer-3: refused (full)",
		"30ms +7ms peer-1 dialled peer-2: linked",
	}
	if !slices.Equal(got, want) {
		t.Errorf("the trace is\n%s", strings.Join(got, "\n"))
	}
}

func TestTheFormationIsBoundedAndCountsTheRest(t *testing.T) {
	const dials = maxFormationMoves + 10
	x := newTale(t, 2)
	x.traced(1, spanAnnounce, 0, 0, attrWhy, "start")
	for i := range dials {
		x.traced(1, spanDial, float64(i), float64(i+1), attrPeer, x.id(2), attrOutcome, "linked")
	}
	steps := formationSteps(t, x.m)
	shown := len(steps[stepDial])
	omitted := attrs(steps[""][0].Attributes).text("hearsay.omitted")
	if shown > maxSteps || omitted != itoa(dials-shown) {
		t.Errorf("of %d dials, %d are shown and %s omitted", dials, shown, omitted)
	}
}

func TestManyUnsuccessfulDialsBecomeTicks(t *testing.T) {
	x := newTale(t, 2)
	x.traced(1, spanAnnounce, 0, 0, attrWhy, "start")
	outcomes := append(slices.Repeat([]string{"cancelled"}, 10), "refused", "linked")
	for i, outcome := range outcomes {
		x.traced(1, spanDial, float64(i), float64(i+1), attrPeer, x.id(2), attrOutcome, outcome)
	}
	steps := formationSteps(t, x.m)
	rows := spanNames(steps[stepDial])
	ticks := len(steps[stepAnnounce][0].Events)
	if len(rows) != maxUnlinkedRows+1 || len(rows)+ticks != len(outcomes) || !slices.Contains(rows, "peer-1 dialled peer-2: refused") {
		t.Errorf("the trace has %d ticks, and the rows %q", ticks, rows)
	}
}

func TestALabThatMissedTheStartWritesNoFormation(t *testing.T) {
	if spans := circle(t, 6).m.formation.trace(); spans != nil {
		t.Errorf("the trace is %v", spans)
	}
}
