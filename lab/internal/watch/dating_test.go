package watch

import (
	"testing"
	"time"

	commonpb "go.opentelemetry.io/proto/otlp/common/v1"

	"hearsay/lab/internal/fleet"
)

func msAttr(key string, ms float64) *commonpb.KeyValue {
	return &commonpb.KeyValue{Key: key, Value: &commonpb.AnyValue{Value: &commonpb.AnyValue_DoubleValue{DoubleValue: ms}}}
}

func TestNoTimeIsInventedWithoutThePublishSpan(t *testing.T) {
	x := newTale(t, 3)
	w := x.words(200, 1, "hello")
	x.hear(20200, 2, 1, "catch-up", w)
	x.hear(20201, 3, 2, "eager", w)
	x.now(30000)
	x.want("last", `
"hello" from peer-1, at an unknown time: received by 2 of 2; no duplicates
peer-1   published
└─ peer-2         ?   catch-up
   └─ peer-3         ?   eager
missing from the trace: the publish span (late, dropped or not sampled); the time of publication is unknown
trace 4bf92f3577b34da6a3ce929d0e010001
`)
	if f := x.m.Figures(); f.LatencyMax >= 0 {
		t.Errorf("the longest latency is %v ms, want unknown", f.LatencyMax)
	}

	// The span comes when the publisher reaches the collector again.
	x.m.Span(x.id(1), x.spanOf(w, spanPublish, 200, 200))
	if a := x.account(); a.TookMS != 20001 || a.Note != "" {
		t.Errorf("with the span it took %v ms, and the note is %q; want 20001 and none", a.TookMS, a.Note)
	}
}

func (x *tale) account() *Account {
	x.t.Helper()
	a, err := x.m.Account("last")
	if err != nil {
		x.t.Fatal(err)
	}
	return a
}

func TestTheBestSourceDatesAMessage(t *testing.T) {
	published := at(200).Format(time.RFC3339Nano)
	for name, test := range map[string]struct {
		tell func(x *tale, w words)
		want MissingSpans
	}{
		"a delivery has the time": {
			func(x *tale, w words) {
				w.Time = published
				x.deliver(20200, 2, w)
			},
			MissingSpans{Publish: true, Deliveries: 1, Estimated: true},
		},
		"a span has the delay": {
			func(x *tale, w words) {
				x.m.Span(x.id(2), x.spanOf(w, spanProcess, 20200, 20200, textAttr(attrOutcome, "delivered"), msAttr(attrDelay, 20000)))
			},
			MissingSpans{Publish: true, Estimated: true},
		},
		"the publisher's report was held up by the cut": {
			func(x *tale, w words) {
				x.hear(20200, 2, 1, "catch-up", w)
				w.Time = published
				x.m.Event(fleet.Event{At: at(20199), Kind: fleet.Said, Peer: 1, Run: 1, Message: &w.Message})
			},
			MissingSpans{Publish: true},
		},
	} {
		t.Run(name, func(t *testing.T) {
			x := newTale(t, 2)
			test.tell(x, x.words(200, 1, "hello"))
			a := x.account()
			if a.TookMS != 20000 || a.MissingSpans != test.want || a.Note == "" {
				t.Errorf("it took %v ms and lacks %+v (%q), want 20000 ms and %+v", a.TookMS, a.MissingSpans, a.Note, test.want)
			}
		})
	}
}
