// Package tracing holds the tracing code that the commands, the HTTP API, the MQTT server and the node share: the W3C
// tracestate and baggage that accompany a traceparent, and the reasons why a message is not sampled.
package tracing

// These are the reasons why a message with node.Post.Single, which a person has sent by hand, is
// not traced. Users see them in node.Receipt.NotSampled, and in a header of the HTTP API.
const (
	Off       = "off"     // the peer sends no traces to a collector
	BySampler = "sampler" // the peer's sampler did not choose the trace
	ByLimit   = "limit"   // PEER_TRACE_LIMIT is reached, and so is the extra allowance for such messages
)
