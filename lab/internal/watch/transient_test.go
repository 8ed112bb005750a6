package watch

import (
	"strings"
	"testing"
	"time"

	commonpb "go.opentelemetry.io/proto/otlp/common/v1"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"

	"hearsay/lab/internal/fleet"
)

func TestAnAccountNamesTheKindAndWhatEndedTheWait(t *testing.T) {
	s := newStage(t, 1, 3)
	s.meshed()
	s.must(s.Do(t.Context(), fleet.Split([]int{1, 2}, []int{3})))
	for _, post := range []fleet.Post{
		{Text: []byte("warm"), Transient: true},
		{Text: []byte("open"), Topic: "drawer", TTL: 5 * time.Second},
	} {
		_, err := s.Post(t.Context(), 1, post)
		s.must(err)
	}
	s.sleep(3 * time.Second)
	if a, f := s.account("warm"), s.m.Figures(); len(a.Missing) != 1 || !a.Traced || f.Pending != 1 {
		t.Errorf("%d deliveries are pending, want the event's alone; the transient message:\n%s", f.Pending, a)
	}
	s.sleep(30 * time.Second)
	for text, wants := range map[string][]string{
		"warm": {`"warm" (transient)`, "not expected at peer-3: it is transient"},
		"open": {"to live)", "not expected at peer-3: its time to live of"},
	} {
		for _, want := range wants {
			if got := s.account(text).String(); !strings.Contains(got, want) {
				t.Errorf("%q is not in:\n%s", want, got)
			}
		}
	}
	f := s.m.Figures()
	if f.Published != 1 || f.Delivered != 1 || f.Transient != 1 || f.Missing+f.Lost+f.Expired+f.Pending+f.Unexpected != 0 {
		t.Errorf("the figures are %+v", f)
	}
	if open := len(s.m.messages.open); open > 0 {
		t.Errorf("%d messages are still waited for", open)
	}
}

func TestSpansOfThePeersOwnMessagesMakeNoMessage(t *testing.T) {
	s := newStage(t, 1, 2)
	s.meshed()
	text := func(key, value string) *commonpb.KeyValue {
		return &commonpb.KeyValue{Key: key, Value: &commonpb.AnyValue{Value: &commonpb.AnyValue_StringValue{StringValue: value}}}
	}
	transient := &commonpb.KeyValue{Key: attrTransient, Value: &commonpb.AnyValue{Value: &commonpb.AnyValue_BoolValue{BoolValue: true}}}
	now := uint64(s.Now().UnixNano())
	for _, topic := range []string{"$hearsay/presence", "sensors/hall"} {
		s.m.Span(s.m.roster.known(1).current().id, &tracepb.Span{
			Name: spanPublish, TraceId: make([]byte, 16), StartTimeUnixNano: now, EndTimeUnixNano: now,
			Attributes: []*commonpb.KeyValue{text(attrMessage, topic+".1"), text(attrTopic, topic), transient},
		})
	}
	if f := s.m.Figures(); f.Published != 0 || f.Transient != 1 || len(s.m.messages.order) != 1 {
		t.Errorf("%d events and %d transient messages, want the sensor's alone", f.Published, f.Transient)
	}
}
