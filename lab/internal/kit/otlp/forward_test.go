package otlp

import (
	"strings"
	"testing"
	"time"

	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"

	"hearsay/internal/nightly"
	"hearsay/internal/tracelabel"
)

// titledMessage returns the title, the publish span and a hop of a message, as a peer sends them.
func titledMessage(trace byte, sender tracelabel.Sender, title string) []*tracepb.Span {
	root := span(trace, 1, title)
	publish := span(trace, 2, "publish mesh")
	hop := span(trace, 3, "process mesh")
	publish.ParentSpanId = root.SpanId
	hop.ParentSpanId = publish.SpanId
	sentBy := String(tracelabel.SenderKey, string(sender))
	payload := String(tracelabel.PayloadKey, "secret")
	root.Attributes = append(root.Attributes, sentBy)
	publish.Attributes = append(publish.Attributes, sentBy, payload)
	hop.Attributes = append(hop.Attributes, payload)
	return []*tracepb.Span{root, publish, hop}
}

// forwarded returns what a collector gets of the spans, each of which has a request of its own.
func forwarded(t *testing.T, spans []*tracepb.Span) *Store {
	t.Helper()
	theirs := NewStore()
	t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", listen(t, Config{Store: theirs}).Endpoint())
	f, err := NewForward(func(text string) { t.Error(text) })
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range spans {
		f.put(request(s).ResourceSpans)
	}
	f.Close()
	return theirs
}

func TestForwardedSpansHaveNoPayloadAndNoMissingParent(t *testing.T) {
	t.Setenv(tracelabel.Variable, "")
	sent := titledMessage(1, tracelabel.Person, `send "secret"`)
	theirs := forwarded(t, append(titledMessage(2, tracelabel.Probe, "lab probe"), sent...))

	hop := span(1, 3, "process mesh")
	hop.ParentSpanId = sent[1].SpanId
	got := kept(theirs, 1)
	if len(got) != 2 || !proto.Equal(got[0], span(1, 2, "publish mesh")) || !proto.Equal(got[1], hop) {
		t.Errorf("of a person's message, the collector has %v", got)
	}
	probe := kept(theirs, 2)
	if len(probe) != 3 || len(probe[1].ParentSpanId) == 0 || len(probe[1].Attributes) != 1 {
		t.Errorf("of a probe, the collector has %v", probe)
	}
	if len(sent[1].Attributes) != 2 || len(sent[1].ParentSpanId) == 0 {
		t.Errorf("the lab's own copy has changed to %v", sent[1])
	}
}

func TestAnOperatorCanHavePayloadsForwarded(t *testing.T) {
	t.Setenv(tracelabel.Variable, "true")
	got := kept(forwarded(t, titledMessage(1, tracelabel.Person, `send "secret"`)), 1)
	if len(got) != 3 || len(got[2].Attributes) != 1 {
		t.Errorf("the collector has %v", got)
	}
}

func TestTheEndpointForTracesTakesPrecedence(t *testing.T) {
	specific := NewStore()
	t.Setenv("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", listen(t, Config{Store: specific}).Endpoint())
	t.Setenv("OTEL_EXPORTER_OTLP_INSECURE", "false") // The URL's scheme decides.
	general := forwarded(t, []*tracepb.Span{span(1, 1, "fault")})
	if len(kept(specific, 1)) != 1 || len(kept(general, 1)) != 0 {
		t.Errorf("the endpoint for traces has %v, and the general one has %v", kept(specific, 1), kept(general, 1))
	}
}

func TestAFaultsTraceWaitsForTheCollector(t *testing.T) {
	nightly.Long(t)
	away := listen(t, Config{})
	away.Close()
	said := make(chan string, 8)
	hears := func(want string) {
		t.Helper()
		select {
		case text := <-said:
			if !strings.Contains(text, want) || strings.Contains(text, "--faults-to") {
				t.Fatalf("the lab says %q, want %q", text, want)
			}
		case <-time.After(time.Minute):
			t.Fatalf("the lab never says %q", want)
		}
	}
	f, err := NewForwardTo(away.Endpoint(), func(text string) { said <- text })
	if err != nil {
		t.Fatal(err)
	}
	lab := New(Config{Forward: f})
	lab.Emit(&Resource{Service: "lab"}, span(1, 1, "the first fault"))
	hears("does not answer")
	for range MaxWaiting + 3 {
		f.put(request(span(3, 1, "dial")).ResourceSpans)
	}
	lab.Emit(&Resource{Service: "lab"}, span(2, 1, "a fault behind the peers' spans"))

	theirs := NewStore()
	listen(t, Config{Addr: away.addr, Store: theirs})
	hears("answers again, and gets the traces that have waited, except for 3 batches")
	f.Close()
	if len(kept(theirs, 1)) != 1 || len(kept(theirs, 2)) != 1 {
		t.Errorf("the collector has %v", theirs.Spans())
	}
}
