package cli

import (
	"context"
	"os"

	"hearsay/peer/internal/format/tracing"
)

// callersTrace has the W3C context of TRACEPARENT, TRACESTATE and BAGGAGE. What is not valid is ignored, as the API ignores it.
func callersTrace() context.Context {
	state := tracing.State{Tracestate: os.Getenv("TRACESTATE"), Baggage: os.Getenv("BAGGAGE")}
	return tracing.ContinueText(context.Background(), os.Getenv("TRACEPARENT"), state)
}

// sayNotSampled says why a message has no trace, unless the reason is empty. A mesh without a collector is usual, so that is
// only said to a user who has asked for the address of the trace.
func sayNotSampled(s *streams, reason string, wantsTrace bool) {
	const text = "the message is sent and not sampled, so no collector gets its trace: "
	switch {
	case reason == tracing.ByLimit:
		s.sayf(text + "the trace limit is met, and single sends have used up their reserve; wait a second, or raise the peers' PEER_TRACE_LIMIT")
	case reason == tracing.BySampler:
		s.sayf(text + "the sampler has not chosen it; check the flags in TRACEPARENT, and the peer's OTEL_TRACES_SAMPLER")
	case reason == tracing.Off && wantsTrace:
		s.sayf(text + "the peer exports no traces; start it with OTEL_EXPORTER_OTLP_ENDPOINT")
	}
}
