package convert

import (
	"slices"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/core/wire"
	"hearsay/peer/node"
)

// TracedProperties returns list with the user property traceparent set to the span in which this mesh published m.
// changed is false if list needs no change.
// The elements of list are not modified, so the caller can still send list if the longer packet is too large for the client.
//
// The publisher's own traceparent is kept if m is not sampled, because no span was then recorded here.
// So programs can trace each other through peers that have no collector. A traceparent of a different trace is kept too.
//
// No traceparent is added to a response for which no span was recorded.
// Either the requester already knows the trace context, or it sent none and the node has made one up.
func TracedProperties(list packet.Properties, m *node.Message) (_ packet.Properties, changed bool) {
	if !m.Context.Valid() || isAnswer(m) && !wire.ReaderContext(m.Origin, m.Seq, m.Context).Sampled {
		return list, false
	}
	isParent := func(p packet.Property) bool { return p.ID == packet.UserProperty && p.Key == Traceparent }
	i := slices.IndexFunc(list, isParent)
	if i < 0 {
		return append(list, UserProperty(Traceparent, m.Traceparent())), true
	}
	own, err := wire.ParseContext(list[i].Text)
	if !m.Context.Sampled || err == nil && own.Trace != m.Context.Trace {
		return list, false
	}
	traced := slices.DeleteFunc(slices.Clone(list), isParent)
	return slices.Insert(traced, i, UserProperty(Traceparent, m.Traceparent())), true
}

func isAnswer(m *node.Message) bool {
	return Header(m, headerCorrelation) != "" && Header(m, HeaderReplyTo) == "" && Header(m, HeaderClientsReplyTo) == ""
}
