package telemetry

import (
	"bytes"
	"time"

	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/encoding/protowire"

	"hearsay/internal/core/wire"
)

// batch is the spans that will go to a backlog next, in memory that is used again for those after them. One
// goroutine owns it.
type batch struct {
	settings batchSettings
	backlog  *backlog // nil keeps all spans in the batch

	next span      // the one in the making
	buf  []byte    // spans, one behind the other, as the field of ScopeSpans that holds them
	n    int       // how many
	due  time.Time // when they must go
}

func newBatch(s batchSettings, to *backlog) *batch {
	b := &batch{settings: s, backlog: to}
	b.next.batch = b
	return b
}

// span begins a span, which must be ended before the next.
func (b *batch) span(name string, kind tracepb.Span_SpanKind, ids wire.Context, at time.Time) *span {
	b.next.begin(name, kind, ids, at)
	return &b.next
}

// put takes the fields of a span that has ended.
func (b *batch) put(fields []byte) {
	if b.n == 0 {
		b.due = time.Now().Add(b.settings.delay)
	}
	b.buf = protowire.AppendTag(b.buf, scopeSpansSpans, protowire.BytesType)
	b.buf = protowire.AppendBytes(b.buf, fields)
	b.n++
	if b.backlog != nil && (b.n >= b.settings.max || len(b.buf) >= requestBytes) {
		b.send()
	}
}

// send hands the spans to the backlog. It never waits for the collector.
func (b *batch) send() {
	if b == nil || b.n == 0 {
		return
	}
	b.backlog.put(encodedSpans{bytes.Clone(b.buf), b.n})
	b.buf = b.buf[:0]
	b.n = 0
}

// dueAt is when the batch must go; the zero time means never.
func (b *batch) dueAt() time.Time {
	if b == nil || b.n == 0 {
		return time.Time{}
	}
	return b.due
}

func (b *batch) sendDue(now time.Time) {
	if due := b.dueAt(); !due.IsZero() && !now.Before(due) {
		b.send()
	}
}
