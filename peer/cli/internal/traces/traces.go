// Package traces connects commands to OpenTelemetry. It continues the caller's trace, exports the
// spans of a reader, and flushes the last spans before a command ends.
package traces

import (
	"context"
	"log/slog"
	"os"
	"strings"

	"hearsay/peer/cli/internal/iostreams"
	"hearsay/peer/internal/format/tracing"
	"hearsay/peer/telemetry"
)

// OfCaller returns a context with the W3C trace context from TRACEPARENT, TRACESTATE and BAGGAGE. Like the API, it
// ignores invalid values.
func OfCaller() context.Context {
	state := tracing.State{Tracestate: os.Getenv("TRACESTATE"), Baggage: os.Getenv("BAGGAGE")}
	return tracing.ContinueText(context.Background(), os.Getenv("TRACEPARENT"), state)
}

// SayNotSampled prints why a sent message is not traced. It prints nothing if reason is empty. Many
// meshes do not use tracing at all, so the reason tracing.Off is printed only if wantsTrace says
// that the user asked for a link to the trace.
func SayNotSampled(s *iostreams.Streams, reason string, wantsTrace bool) {
	const text = "the message is sent and not sampled, so no collector gets its trace: "
	switch {
	case reason == tracing.ByLimit:
		s.Sayf(text + "the trace limit is reached, and single sends have used up their reserve; wait a second, or raise the peers' PEER_TRACE_LIMIT")
	case reason == tracing.BySampler:
		s.Sayf(text + "the sampler has not chosen it; check the flags in TRACEPARENT, and the peer's OTEL_TRACES_SAMPLER")
	case reason == tracing.Off && wantsTrace:
		s.Sayf(text + "the peer exports no traces; start it with OTEL_EXPORTER_OTLP_ENDPOINT")
	}
}

// URL is where Jaeger shows a trace.
func URL(jaeger, traceID string) string {
	return strings.TrimSuffix(jaeger, "/") + "/trace/" + traceID
}

// Shutdown exports the remaining telemetry. It waits for iostreams.FlushFor at most.
func Shutdown(tel *telemetry.Telemetry, log *slog.Logger) {
	ctx, cancel := context.WithTimeout(context.Background(), iostreams.FlushFor)
	defer cancel()
	if err := tel.Shutdown(ctx); err != nil {
		log.Warn("the last traces, metrics or logs were not exported", "err", err)
	}
}
