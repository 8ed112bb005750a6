package cli

import (
	"context"
	"os"

	"hearsay/peer/internal/format/tracing"
)

// callersTrace returns a context with the W3C trace context from TRACEPARENT, TRACESTATE and BAGGAGE. Like the API, it
// ignores invalid values.
func callersTrace() context.Context {
	state := tracing.State{Tracestate: os.Getenv("TRACESTATE"), Baggage: os.Getenv("BAGGAGE")}
	return tracing.ContinueText(context.Background(), os.Getenv("TRACEPARENT"), state)
}

// sayNotSampled prints why a sent message is not traced. It prints nothing if reason is empty. Many
// meshes do not use tracing at all, so the reason tracing.Off is printed only if wantsTrace says
// that the user asked for a link to the trace.
func sayNotSampled(s *streams, reason string, wantsTrace bool) {
	const text = "the message is sent and not sampled, so no collector gets its trace: "
	switch {
	case reason == tracing.ByLimit:
		s.sayf(text + "the trace limit is reached, and single sends have used up their reserve; wait a second, or raise the peers' PEER_TRACE_LIMIT")
	case reason == tracing.BySampler:
		s.sayf(text + "the sampler has not chosen it; check the flags in TRACEPARENT, and the peer's OTEL_TRACES_SAMPLER")
	case reason == tracing.Off && wantsTrace:
		s.sayf(text + "the peer exports no traces; start it with OTEL_EXPORTER_OTLP_ENDPOINT")
	}
}
