// Package tracing holds the tracing code that the commands, the HTTP API, the MQTT server and the node share: the W3C
// tracestate and baggage that accompany a traceparent, and the reasons why a message is not sampled.
package tracing

// The reasons why a single send is not sampled. Users see them in node.Receipt.NotSampled, and in a header of the HTTP API.
const (
	Off       = "off"     // the peer sends no traces to a collector
	BySampler = "sampler" // the peer's sampler did not choose the trace
	ByLimit   = "limit"   // the trace limit is reached, and the reserve for single sends is used up
)
