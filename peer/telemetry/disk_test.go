package telemetry

import (
	"testing"

	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"

	"hearsay/internal/core/plumtree"
)

func TestASyncIsASpanBeneathThePublication(t *testing.T) {
	c := collect(t, "127.0.0.1:0")
	tel, _ := begin(t, "http://"+c.addr)
	tel.Broadcast(plumtree.Event{Kind: plumtree.Synced, Start: at(1), End: at(4), Context: ids(1, 2), Parent: ids(1, 1), Origin: origin, Seq: 5})
	want{
		name: "sync disk", kind: tracepb.Span_SPAN_KIND_INTERNAL, ids: ids(1, 2), parent: ids(1, 1), start: at(1), end: at(4),
		attrs: attrs{"messaging.message.id": string(origin) + ".5"},
	}.check(t, c.span(t, "sync disk"))
}
