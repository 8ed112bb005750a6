package telemetry

import (
	"strings"
	"testing"

	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"

	"hearsay/peer/internal/diag/attempt"
)

func TestADeliveryIsAConsumerSpanOfTheTypeProcess(t *testing.T) {
	c := collect(t, "127.0.0.1:0")
	tel, _ := begin(t, "http://"+c.addr)
	for name, group := range map[string]string{"deliver mqtt": "", "deliver group": "billing"} {
		tel.Delivered(&attempt.Delivery{Parent: ids(4, 4), Start: at(1), End: at(2), Group: group})
		span := c.span(t, name)
		if span.Kind != tracepb.Span_SPAN_KIND_CONSUMER || values(span.Attributes)["messaging.operation.type"] != "process" {
			t.Errorf("got %v", span)
		}
	}
}

func TestAnUnsupportedVariableIsLoggedUnlessItChangesNothing(t *testing.T) {
	for setting, warns := range map[string]bool{
		"OTEL_ATTRIBUTE_VALUE_LENGTH_LIMIT=10":   true,
		"OTEL_SPAN_LINK_COUNT_LIMIT=0":           true,
		"OTEL_PROPAGATORS=none":                  true,
		"OTEL_PROPAGATORS=tracecontext,b3":       true,
		"OTEL_PROPAGATORS=tracecontext, baggage": false,
		"OTEL_PROPAGATORS=":                      false,
	} {
		t.Run(setting, func(t *testing.T) {
			name, value, _ := strings.Cut(setting, "=")
			t.Setenv(name, value)
			_, log := begin(t, "http://"+collect(t, "127.0.0.1:0").addr)
			if strings.Contains(log.String(), name+" is not supported") != warns {
				t.Errorf("want a warning: %t; the log is %q", warns, log.String())
			}
		})
	}
}
