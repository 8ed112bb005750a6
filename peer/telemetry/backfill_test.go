package telemetry

import (
	"testing"
	"time"

	"hearsay/internal/core/plumtree"
	"hearsay/internal/nightly"
)

func TestABulkCopyOfHistoryIsSummarizedWithinTheLimit(t *testing.T) {
	t.Setenv(traceLimitName, "10")
	c := collect(t, "127.0.0.1:0")
	tel, _ := begin(t, "http://"+c.addr)
	old := hop
	old.Reason = reasonHistory
	const copied = 50_000
	for range copied {
		tel.Broadcast(old)
	}
	old.End = old.End.Add(time.Second)
	for range 20 {
		tel.Broadcast(old)
	}
	tel.Broadcast(hop)
	if !tel.limiter.admit(old.End, false) || tel.limiter.reserve.tokens != reserveBurst {
		t.Error("the copy has used up the limit of live messages")
	}
	if err := tel.Shutdown(t.Context()); err != nil {
		t.Fatal(err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	byReason := map[string]int{}
	summarized := 0
	for _, s := range c.spans {
		byReason[textOf(s, "hearsay.reason")]++
		if count, ok := values(s.Attributes)["hearsay.summarized"].(int); ok && s.Name == nameBackfill {
			summarized += count
		}
	}
	const spans = traceBurst + 10
	if byReason[reasonHistory] != spans || summarized != copied+20-spans || byReason[hop.Reason] != 1 {
		t.Errorf("the spans by reason are %v, and %d hops are summarized; want %d spans of history, and the rest", byReason, summarized, spans)
	}
}

func TestABackfillSpanIsSentWhileThePeerRuns(t *testing.T) {
	nightly.Long(t)
	c := collect(t, "127.0.0.1:0")
	tel, _ := begin(t, "http://"+c.addr)
	tel.shortLived = true
	tel.Broadcast(plumtree.Event{Kind: plumtree.Processed, Reason: reasonHistory, Start: at(1), End: at(2), Context: ids(1, 1)})
	if got := values(c.span(t, nameBackfill).Attributes)["hearsay.summarized"]; got != 1 {
		t.Errorf("it summarizes %v hops, want 1", got)
	}
}
