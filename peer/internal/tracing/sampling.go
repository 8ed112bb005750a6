// Package tracing has what the commands, the HTTP API, the MQTT server and the node share about the trace of a message: the W3C context
// beside the traceparent, and the reasons why a message is not sampled.
package tracing

// The reasons why a single send is not sampled. Users see them in node.Receipt.NotSampled, and in a header of the HTTP API.
const (
	Off       = "off"     // the peer sends no traces to a collector
	BySampler = "sampler" // its sampler has not chosen the trace
	ByLimit   = "limit"   // the trace limit is met, and the reserve for single sends is used up
)
