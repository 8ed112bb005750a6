// Package tracelabel makes a message recognizable in a list of traces. It says who sent the
// message, derives a title and a tag from the payload, and decides which collector may get those.
// The peer and the lab both use it.
package tracelabel

import (
	"context"

	"hearsay/internal/core/wire"
)

// These are the keys of the spans' attributes.
const (
	// SenderKey has the Sender. It is on the publish span, and on the title's span above that.
	SenderKey = "hearsay.sent_by"
	// PayloadKey has the start of the payload.
	PayloadKey = "hearsay.payload"
)

// Sender says who has sent a message. It is empty for a program, whose traces get no title.
type Sender string

// These are the senders whose traces get a title.
const (
	Person     Sender = "person"     // The title has the first words of the payload.
	Probe      Sender = "probe"      // The lab tests whether messages flow.
	Background Sender = "background" // The lab's page sends messages by itself.
)

// Message identifies a message that is about to be published, and names its sender.
type Message struct {
	Origin    wire.Origin
	Seq       uint64
	Transient bool
	Sender    Sender
}

type senderKey struct{}

// With returns a context whose messages count as the sender's. It ignores an unknown sender, so
// the value may come from a request.
func With(ctx context.Context, sender Sender) context.Context {
	if sender != Person && sender != Probe && sender != Background {
		return ctx
	}
	return context.WithValue(ctx, senderKey{}, sender)
}

// SenderOf returns the sender that With has put into ctx.
func SenderOf(ctx context.Context) Sender {
	sender, _ := ctx.Value(senderKey{}).(Sender)
	return sender
}
