package watch

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/fleet"
)

// outline lists the spans of a trace in Jaeger's order, each with its service and its times in milliseconds since the fault.
func outline(spans []faultSpan) string {
	var b strings.Builder
	began := spans[0].StartTimeUnixNano
	byStart := slices.SortedStableFunc(slices.Values(spans), func(a, b faultSpan) int {
		return unixNano(a.StartTimeUnixNano).Compare(unixNano(b.StartTimeUnixNano))
	})
	var write func(s faultSpan, depth int)
	write = func(s faultSpan, depth int) {
		from, to := float64(s.StartTimeUnixNano-began)/1e6, float64(s.EndTimeUnixNano-began)/1e6
		fmt.Fprintf(&b, "\n%s%s: %s %.1f-%.1f", strings.Repeat("  ", depth), s.service, s.Name, from, to)
		for _, child := range byStart {
			if bytes.Equal(child.ParentSpanId, s.SpanId) {
				write(child, depth+1)
			}
		}
	}
	write(spans[0], 0)
	return b.String()
}

// dial reports the span of a dial by peer n.
func (x *tale) dial(start, end float64, n, far int, outcome string, repeated bool) {
	x.span++
	x.m.tracer.addMove(move{
		kind: stepDial, peer: n, far: x.id(far), start: at(start), end: at(end), outcome: outcome, repeated: repeated,
		source: SpanRef{Trace: [16]byte{1}, Span: [8]byte{x.span}},
	})
}

func TestAKillThatTheLabOnlyObservesReadsFromCauseToEffect(t *testing.T) {
	x := circle(t, 6)
	for n := 1; n <= 6; n++ {
		x.event(50, fleet.Rooted, n, x.id(6), "")
	}
	x.dial(20, 1020, 1, 6, "failed", false) // This dial began before the kill.
	x.unlink(100.4, 4, 6, "eof")
	x.unlink(100, 5, 6, "eof")
	x.unlink(100.2, 1, 6, "eof")
	x.unlink(100.6, 2, 6, "eof")
	x.dial(100.1, 100.5, 5, 3, "refused", false)
	x.dial(100.5, 102, 5, 2, "linked", false)
	x.link(102, 5, 2)
	x.dial(100.4, 1100.4, 4, 6, "failed", false)
	x.dial(101, 101.5, 1, 6, "failed", true)
	x.event(200, fleet.Ended, 6, "", fleet.Gone)
	x.event(250, fleet.Rooted, 3, x.id(3), "")
	if text := x.m.State().Faults[0].Text; strings.Contains(text, "is root") {
		t.Errorf("peer-1 has a lower ID than peer-3, but the sentence is %q", text)
	}
	for n := 1; n <= 5; n++ {
		x.event(300+float64(n), fleet.Rooted, n, x.id(1), "")
	}
	spans := x.m.tracer.finishTraces(true)
	const want = `
lab: peer-6 died 0.0-205.0
  lab: fault crash 0.0-205.0
    peer-5: peer-5 lost peer-6 0.0-2.0
      peer-5: peer-5 dialled peer-3: refused 0.1-0.5
      peer-5: peer-5 dialled peer-2: linked 0.5-2.0
    peer-1: peer-1 lost peer-6 0.0-0.2
    peer-4: peer-4 lost peer-6 0.0-0.4
    peer-2: peer-2 lost peer-6 0.0-0.6
    peer-1: peer-1 is root 0.0-205.0
    lab: the mesh is whole 0.6-205.0`
	if got := outline(spans); got != want {
		t.Errorf("the trace is%s\nand should be%s", got, want)
	}
	root := attrs(spans[1].Attributes)
	if text := root.text("hearsay.explanation"); text != "healed in 2.0 ms; 1 peer opened a new link; peer-1 is root" {
		t.Errorf("the explanation is %q", text)
	}
	if omitted := root.text("hearsay.omitted"); omitted != "1" {
		t.Errorf("%q dials are omitted, want the one that outlasted the last new link", omitted)
	}
}

func TestLossesThatArePolledAfterTheCrashStillDateIt(t *testing.T) {
	x := circle(t, 6)
	x.event(130, fleet.Ended, 6, "", fleet.Gone)
	x.unlink(104, 4, 6, "eof")
	x.unlink(100, 5, 6, "eof")
	x.unlink(102, 1, 6, "reset")
	x.dial(101, 110, 5, 2, "linked", false)
	x.link(110, 5, 2)
	x.unlink(106, 2, 6, "eof")
	const want = `
lab: peer-6 died 0.0-10.0
  lab: fault crash 0.0-10.0
    peer-5: peer-5 lost peer-6 0.0-10.0
      peer-5: peer-5 dialled peer-2: linked 1.0-10.0
    peer-1: peer-1 lost peer-6 0.0-2.0
    peer-4: peer-4 lost peer-6 0.0-4.0
    peer-2: peer-2 lost peer-6 0.0-6.0
    lab: the mesh is whole 6.0-10.0`
	if got := outline(x.m.tracer.finishTraces(true)); got != want {
		t.Errorf("the trace is%s\nand should be%s", got, want)
	}
}

func TestTheSpanOfAHealCorrectsTheTimeOfThePoll(t *testing.T) {
	x := circle(t, 6)
	x.kill(100, 6)
	x.unlink(101, 5, 6, "eof")
	x.m.Event(fleet.Event{At: at(347), Kind: fleet.Healed, Peer: 5, Took: 2 * time.Millisecond, Reason: healLinked})
	message := words{Message: fleet.Message{TraceID: strings.Repeat("ab", 16)}}
	x.m.Span(x.id(5), x.spanOf(message, spanHeal, 101, 103, textAttr(attrPeer, x.id(6)), textAttr(attrOutcome, healLinked)))
	if f := x.lastFault(); f.Slots != 3 || len(f.Heals) != 1 {
		t.Errorf("the links were replaced after %v ms by the heals %v, want 3 ms and one heal", f.Slots, f.Heals)
	}
}

func TestTheHeaderAndTheSentenceHaveTheSameFigure(t *testing.T) {
	s := newStage(t, 1, 6)
	s.meshed()
	s.sleep(5 * time.Second)
	s.must(s.Do(t.Context(), fleet.Of(fleet.Pause, 3)))
	s.say(1, "are you there?")
	s.m.faults.noteProbe()
	s.awaitTrace()
	state := s.m.State()
	f := state.Faults[len(state.Faults)-1]
	if f.Flowed <= 0 || f.Healed < 1000 || state.Figures.RecoveredMS != f.Flowed {
		t.Fatalf("the header has %v ms, and the recovery is %+v", state.Figures.RecoveredMS, f.Recovery)
	}
	// Messages flowed long before the neighbors replaced their links.
	relinked := state.Figures.RelinkedMS
	if want := "healed in " + quantity.Millis(relinked) + ";"; !strings.HasPrefix(f.Text, want) || relinked < 1000 {
		t.Errorf("the sentence is %q, and the header has %v ms", f.Text, relinked)
	}
}
