package mqtt

import (
	"slices"
	"testing"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/core/wire"
	"hearsay/peer/mqtt/internal/convert"
	"hearsay/peer/node"
)

func TestASubscribersParentIsTheLastRecordedSpan(t *testing.T) {
	sampled := wire.Context{Trace: wire.TraceID{1}, Span: wire.SpanID{2}, Sampled: true}
	unsampled := wire.UntracedContext("", 0, wire.Context{Trace: sampled.Trace, Span: sampled.Span})
	publishers := wire.Context{Trace: sampled.Trace, Span: wire.SpanID{1}, Sampled: true}.String()
	foreign := wire.Context{Trace: wire.TraceID{9}, Span: wire.SpanID{1}, Sampled: true}.String()
	for name, c := range map[string]struct {
		span       wire.Context
		own, wants []string
	}{
		"no context":             {wire.Context{}, nil, nil},
		"sampled":                {sampled, nil, []string{sampled.String()}},
		"not sampled":            {unsampled, nil, []string{unsampled.String()}},
		"only the sender traces": {wire.UntracedContext("", 0, sampled), nil, []string{sampled.String()}},
		"from MQTT":              {sampled, []string{publishers, publishers}, []string{sampled.String()}},
		"malformed":              {sampled, []string{"nonsense"}, []string{sampled.String()}},
		"the bus has no span":    {unsampled, []string{publishers}, []string{publishers}},
		"the sender's own text":  {sampled, []string{foreign}, []string{foreign}},
	} {
		var list packet.Properties
		for _, text := range c.own {
			list = append(list, convert.UserProperty(convert.Traceparent, text))
		}
		traced, _ := convert.TracedProperties(list, &node.Message{Context: c.span})
		var got []string
		for _, p := range traced {
			got = append(got, p.Text)
		}
		if !slices.Equal(got, c.wants) || len(list) > 0 && list[0].Text != c.own[0] {
			t.Errorf("%s: the subscriber gets %q, want %q; the original is now %v", name, got, c.wants, list)
		}
	}
}
