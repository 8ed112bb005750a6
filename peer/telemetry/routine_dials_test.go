package telemetry

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"

	"hearsay/internal/core/member/overlay"
	"hearsay/internal/core/wire"
)

// recordChanges returns a Recorder that behaves as with PEER_TRACE_DIALS=changes.
func recordChanges() *Recorder {
	r := NewRecorder(me)
	r.OmitRoutineDials()
	return r
}

func TestOnlyHandshakesThatChangeSomethingHaveSpans(t *testing.T) {
	const (
		dial, accept = overlay.Dialled, overlay.Accepted
		link, probe  = wire.PurposeLink, wire.PurposeProbe
		restarted    = wire.ID("88880000000000000000000000000002")
		noSpan       = -1
	)
	r := recordChanges()
	for i, step := range []struct {
		why     string
		kind    overlay.EventKind
		peer    wire.ID
		purpose wire.Purpose
		result  string // the outcome, and a reason
		omitted int
	}{
		{"the first probe", dial, theirID, probe, "probed", noSpan},
		{"the other peer's probe", accept, theirID, probe, "probed", noSpan},
		{"a dial-back", dial, theirID, wire.PurposeVerify, "verified", noSpan},
		{"a first refusal", dial, theirID, link, "referred full", 3},
		{"a probe of the full peer", dial, theirID, probe, "probed", noSpan},
		{"the same refusal", dial, theirID, link, "referred full", noSpan},
		{"another refusal", dial, theirID, link, "refused version", 2},
		{"our own refusal", accept, theirID, link, "referred full", 0},
		{"its repeat", accept, theirID, link, "referred full", noSpan},
		{"a link", accept, theirID, link, "linked", 1},
		{"a second link", dial, theirID, link, "linked", 0},
		{"the old refusal after a link", accept, theirID, link, "referred full", 0},
		{"the first failure", dial, theirID, probe, "failed eof", 0},
		{"a failure for another reason", dial, theirID, link, "failed unreached", noSpan},
		{"a cancelled retry", dial, theirID, link, "cancelled", noSpan},
		{"a probe from behind a firewall", accept, theirID, probe, "probed", noSpan},
		{"a failure by the address alone", dial, "", link, "failed", noSpan},
		{"an answer after failures", dial, theirID, probe, "probed", 4},
		{"a new failure", dial, theirID, link, "failed", 0},
		{"its repeat", dial, theirID, link, "failed", noSpan},
		{"a heal", overlay.Healed, theirID, 0, "saturated", 1},
		{"one more repeat", dial, theirID, link, "failed", noSpan},
		{"a new run at that address", overlay.Discovered, restarted, 0, "", 1},
	} {
		outcome, reason, _ := strings.Cut(step.result, " ")
		r.Forget()
		r.Overlay(&overlay.Event{
			Kind: step.kind, Start: at(i), End: at(i + 1), Context: ids(1, byte(i+2)), Parent: ids(1, 1), Repeated: step.kind == dial,
			Peer: step.peer, Addr: theirAddr, Purpose: step.purpose, Outcome: outcome, Reason: wire.Reason(reason),
		})
		omitted := noSpan
		for _, span := range r.Spans().ScopeSpans[0].Spans {
			omitted, _ = values(span.Attributes)["hearsay.omitted"].(int)
			if step.kind == dial && len(span.ParentSpanId) > 0 {
				t.Errorf("%s: the parent is a routine dial, which has no span", step.why)
			}
			if isError := span.Status.GetCode() == tracepb.Status_STATUS_CODE_ERROR; isError != (outcome == "failed") {
				t.Errorf("%s: isError is %v", step.why, isError)
			}
		}
		if omitted != step.omitted {
			t.Errorf("%s: the count is %d, want %d, where %d means no span", step.why, omitted, step.omitted, noSpan)
		}
	}
}

func TestAnUnsampledFailureDoesNotHideTheNext(t *testing.T) {
	r := recordChanges()
	for _, context := range []wire.Context{{}, ids(1, 1)} {
		r.Overlay(&overlay.Event{Kind: overlay.Dialled, Context: context, Peer: theirID, Addr: theirAddr, Outcome: "failed"})
	}
	if r.Len() != 1 {
		t.Errorf("there are %d spans, want 1", r.Len())
	}
}

func TestTheDialHistoriesAreBounded(t *testing.T) {
	var r routineDials
	fail := func(peer int) (omitted bool) {
		addr := netip.AddrPortFrom(theirAddr.Addr(), uint16(peer))
		return r.omits(&overlay.Event{Kind: overlay.Dialled, Context: ids(1, 1), Peer: wire.ID(fmt.Sprint(peer)), Addr: addr, Outcome: "failed"})
	}
	for peer := range maxDialHistories + 1 {
		fail(peer)
		fail(0)
	}
	if len(r.histories) != maxDialHistories || r.forgotten.Load() != 1 || !fail(0) || fail(1) {
		t.Errorf("%d histories are left and %d forgotten; want only the least recent one forgotten", len(r.histories), r.forgotten.Load())
	}
}

func TestTheVariableChoosesWhichDialsHaveSpans(t *testing.T) {
	for value, want := range map[string]int{"": 3, "all": 3, "change": 3, "changes": 1} {
		t.Run(value, func(t *testing.T) {
			t.Setenv(traceDialsName, value)
			c := collect(t, "127.0.0.1:0")
			tel, log := begin(t, "http://"+c.addr)
			for range 3 {
				tel.Overlay(overlay.Event{Kind: overlay.Dialled, Context: ids(1, 1), Peer: theirID, Addr: theirAddr, Outcome: "failed"})
			}
			if err := tel.Shutdown(t.Context()); err != nil {
				t.Fatal(err)
			}
			if warns := strings.Contains(log.String(), traceDialsName); c.count() != want || warns != (value == "change") {
				t.Errorf("there are %d spans, want %d; the log is %q", c.count(), want, log)
			}
		})
	}
}
