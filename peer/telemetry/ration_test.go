package telemetry

import (
	"testing"

	"hearsay/internal/core/member/overlay"
	"hearsay/internal/core/plumtree"
	"hearsay/internal/nightly"
)

// However much a hostile peer samples, the collector gets a ration. This peer's own spans are no part of it.
func TestSpansForOthers(t *testing.T) {
	nightly.Long(t)
	c := collect(t, "127.0.0.1:0")
	t.Setenv("OTEL_BSP_MAX_QUEUE_SIZE", "100000")
	tel, _ := begin(t, "http://"+c.addr)
	const more = 100
	for range rationSize + more {
		tel.Broadcast(plumtree.Event{Kind: plumtree.Processed, Start: at(1), End: at(2), Context: ids(1, 1)})
	}
	// Messages do not use up the ration of handshakes.
	tel.Overlay(overlay.Event{Kind: overlay.Accepted, Start: at(1), End: at(2), Context: ids(1, 1)})
	tel.Broadcast(plumtree.Event{Kind: plumtree.Published, Start: at(1), End: at(2), Context: ids(1, 1)})
	c.span(t, "publish mesh")
	c.span(t, "accept")
	if n := c.count(); n != rationSize+2 {
		t.Errorf("%d spans came, want %d", n, rationSize+2)
	}
	if n := tel.events.dropped(); n != more {
		t.Errorf("%d are counted as dropped, want %d", n, more)
	}
	tel.Broadcast(plumtree.Event{Kind: plumtree.Processed, Start: at(1), End: at(2).Add(rationFor), Context: ids(1, 1)})
	if n := tel.events.dropped(); n != more {
		t.Error("later there are none again")
	}
}

func TestHandshakesHaveARation(t *testing.T) {
	tel := &Telemetry{traces: true, events: newQueue(true, 64)}
	sampled := 0
	for range rationSize + 1 {
		tel.Overlay(overlay.Event{Kind: overlay.Accepted, Start: at(1), End: at(2), Context: ids(1, 1)})
		tel.events.overlay.take(func(e *overlay.Event) {
			if e.Context.Sampled {
				sampled++
			}
		})
	}
	if sampled != rationSize || tel.events.dropped() != 1 {
		t.Errorf("%d accepts have a span and %d are dropped, want %d and 1", sampled, tel.events.dropped(), rationSize)
	}
}

func TestARationIsSavedUpForACatchUp(t *testing.T) {
	r := messageRation(defaultTraceLimit)
	r.take(at(0))
	taken := 0
	for r.take(at(3_600_000)) {
		taken++
	}
	if taken != rationSaved*rationSize {
		t.Errorf("after an hour of silence there are %d spans at once, want %d", taken, rationSaved*rationSize)
	}
}
