package mqtt

import (
	"slices"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/core/wire"
	"hearsay/peer/node"
)

// tracedProperties returns the properties of a message with the span that published it as their traceparent. It reports false if the
// list is right as it is. The elements of the list do not change, so it can still be sent to a client that takes no longer packet.
//
// The publisher's own traceparent remains if the bus records no span between the publisher and the subscriber. So programs trace each
// other through peers that have no collector. One that names another trace remains too. An answer that is not sampled gets none: the
// node makes up its parent if the request has no context, and otherwise the asker knows that context.
func tracedProperties(list packet.Properties, m *node.Message) (_ packet.Properties, changed bool) {
	if !m.Context.Valid() || !m.Context.Sampled && isAnswer(m) {
		return list, false
	}
	isParent := func(p packet.Property) bool { return p.ID == packet.UserProperty && p.Key == traceparent }
	i := slices.IndexFunc(list, isParent)
	if i < 0 {
		return append(list, userProperty(traceparent, m.Traceparent())), true
	}
	own, err := wire.ParseContext(list[i].Text)
	if !m.Context.Sampled || err == nil && own.Trace != m.Context.Trace {
		return list, false
	}
	traced := slices.DeleteFunc(slices.Clone(list), isParent)
	return slices.Insert(traced, i, userProperty(traceparent, m.Traceparent())), true
}

func isAnswer(m *node.Message) bool {
	return header(m, headerCorrelation) != "" && header(m, headerReplyTo) == "" && header(m, headerClientsReplyTo) == ""
}
