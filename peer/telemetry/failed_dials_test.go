package telemetry

import (
	"testing"

	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"

	"hearsay/internal/core/member/overlay"
	"hearsay/internal/core/wire"
)

func TestOnlyTheFirstOfRepeatedFailedDialsIsAnError(t *testing.T) {
	const other = wire.ID("88880000000000000000000000000002")
	r := NewRecorder(Resource{ID: "1111", Name: "peer-1"})
	for i, step := range []struct {
		why     string
		kind    overlay.EventKind
		peer    wire.ID
		outcome string
		isError bool
	}{
		{"the first failure", overlay.Dialled, theirID, "failed", true},
		{"a repeat", overlay.Dialled, theirID, "failed", false},
		{"a cancelled dial", overlay.Dialled, theirID, "cancelled", false},
		{"a repeat that fails differently", overlay.Dialled, theirID, "timeout", false},
		{"a repeat by the address alone", overlay.Dialled, "", "failed", false},
		{"another peer at that address", overlay.Dialled, other, "failed", true},
		{"the peer answers", overlay.Dialled, theirID, "refused", false},
		{"a new failure", overlay.Dialled, theirID, "failed", true},
		{"the peer probes us", overlay.Accepted, theirID, "probed", false},
		{"a repeat, as behind a firewall", overlay.Dialled, theirID, "failed", false},
		{"the peer opens a link", overlay.Accepted, theirID, "linked", false},
		{"a failure after that link", overlay.Dialled, theirID, "failed", true},
		{"a broken incoming handshake", overlay.Accepted, theirID, "failed", true},
	} {
		r.Forget()
		r.Overlay(&overlay.Event{
			Kind: step.kind, Start: at(i), End: at(i + 1), Context: ids(1, byte(i+1)),
			Peer: step.peer, Addr: theirAddr, Outcome: step.outcome,
		})
		span := r.Spans().ScopeSpans[0].Spans[0]
		isError := span.Status.GetCode() == tracepb.Status_STATUS_CODE_ERROR
		if outcome := textOf(span, "hearsay.outcome"); isError != step.isError || outcome != step.outcome {
			t.Errorf("%s: the outcome is %s, and isError is %v", step.why, outcome, isError)
		}
	}
}

func TestTheListOfFailedDialsIsBounded(t *testing.T) {
	var list failedDials
	for i := range maxFailedDials + 1 {
		list.add(&overlay.Event{Peer: wire.ID(rune('a' + i))})
	}
	if len(list) != maxFailedDials || !list.add(&overlay.Event{Peer: "a"}) {
		t.Errorf("the list has %d peers, or has not forgotten the oldest", len(list))
	}
}
