package otlp

import (
	"slices"
	"testing"

	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
)

// Jaeger warns of clock skew at each span that ends after its parent and names no host.
func TestKeptSpansNameTheirHost(t *testing.T) {
	store := NewStore()
	r := New(Config{Store: store})
	from := func(res *Resource, id byte) *tracepb.ResourceSpans {
		return &tracepb.ResourceSpans{Resource: res.proto(), ScopeSpans: []*tracepb.ScopeSpans{{Spans: []*tracepb.Span{span(1, id, "hop")}}}}
	}
	r.Emit(&Resource{Service: "lab"}, span(1, 1, "fault"))
	r.Take(from(&Resource{Service: "simulated"}, 2))
	r.TakeAll([]*tracepb.ResourceSpans{from(&Resource{Service: "n0"}, 3), from(&Resource{Service: "peer", host: "boot"}, 4)})
	var hosts []string
	for _, rs := range store.Spans() {
		hosts = append(hosts, readResource(rs.Resource).host)
	}
	if want := []string{labHost, labHost, labHost, "boot"}; !slices.Equal(hosts, want) {
		t.Errorf("the hosts are %q, want %q", hosts, want)
	}
}
