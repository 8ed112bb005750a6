package wire

// A message has room for one trace context, and its flag tells peers to record spans. So a message
// that peers do not trace cannot pass on its sender's flag there. The span ID says it instead:
//
//	flag  span ID                  meaning
//	01    the publishing peer's    Peers trace the message.
//	00    the sender's             Only the sender has recorded a span.
//	00    from MessageContext      No span was recorded.
//
// Stored messages of releases before 0.10.0 have only the first and the last form.

// UntracedContext returns the context that travels with a message that peers do not trace.
// sender is the context in which the message was sent, or zero.
func UntracedContext(o Origin, seq uint64, sender Context) Context {
	switch {
	case !sender.Valid():
		return Context{}
	case sender.Sampled:
		return Context{Trace: sender.Trace, Span: sender.Span}
	}
	return MessageContext(o, seq, sender)
}

// ReaderContext returns the parent for a reader's spans, given the context that has travelled with
// the message. The result is always valid, and it is sampled if its span was recorded.
func ReaderContext(o Origin, seq uint64, carried Context) Context {
	if carried.Sampled && carried.Valid() {
		return carried
	}
	derived := MessageContext(o, seq, carried)
	if !carried.Valid() || carried == derived {
		return derived
	}
	carried.Sampled = true
	return carried
}
