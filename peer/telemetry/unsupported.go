package telemetry

import (
	"slices"
	"strings"
)

// spanLimits are the standard variables that limit the size of a span. The peer encodes its spans
// without the SDK, which would read them.
var spanLimits = []string{
	"OTEL_ATTRIBUTE_VALUE_LENGTH_LIMIT", "OTEL_ATTRIBUTE_COUNT_LIMIT",
	"OTEL_SPAN_ATTRIBUTE_VALUE_LENGTH_LIMIT", "OTEL_SPAN_ATTRIBUTE_COUNT_LIMIT",
	"OTEL_SPAN_EVENT_COUNT_LIMIT", "OTEL_SPAN_LINK_COUNT_LIMIT",
	"OTEL_EVENT_ATTRIBUTE_COUNT_LIMIT", "OTEL_LINK_ATTRIBUTE_COUNT_LIMIT",
}

// unsupported returns a warning for each standard variable that is set, and that traces ignore. Such
// a value is valid, and is often set for all programs of a machine, so Check does not report it.
func (s settings) unsupported(getenv func(string) string) (warnings []string) {
	if !s.traces {
		return nil
	}
	for _, name := range spanLimits {
		if getenv(name) != "" {
			warnings = append(warnings, name+" is not supported for spans; apply that limit in the collector")
		}
	}
	propagators := strings.Fields(strings.ReplaceAll(strings.ToLower(getenv("OTEL_PROPAGATORS")), ",", " "))
	slices.Sort(propagators)
	switch strings.Join(slices.Compact(propagators), ",") {
	case "", "tracecontext", "baggage,tracecontext": // The last is the specification's default.
		return warnings
	}
	return append(warnings, "OTEL_PROPAGATORS is not supported; the peer always uses W3C Trace Context, so let your programs send traceparent")
}
