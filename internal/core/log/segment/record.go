package segment

import (
	"time"

	"hearsay/internal/core/wire"
)

// Record is a message in the form in which it is saved. It is self-contained, and holds no state of the process that saved it.
type Record struct {
	Origin    wire.Origin
	Name      string // the publisher's name
	Seq       uint64
	Published time.Time
	Before    time.Time    // the latest possible publication time of the origin's previous message
	Context   wire.Context // the publisher's trace context, if the message has one
	Key       string       // the idempotency key, if any; only the publishing peer saves it
	Body      []byte

	// Late means that the message was delayed while its publisher was down or isolated. Held is how much later Published is than
	// the estimated publication time. The two differ because downtime does not count toward the age of such a message.
	Late bool
	Held time.Duration

	// Local means that the message did not come from a neighbor. This peer published it, or a sender handed it over to this
	// peer.
	Local bool
	// Unshared is the date from which on no neighbor had acknowledged the local messages, when this record was created. Only
	// local messages and notes have it. It is zero in other records.
	Unshared time.Time

	// Note marks a record that holds the peer's other state instead of a message. A note uses only Published, Unshared and Body.
	// Each note replaces all earlier ones. Corrections of the clock apply to Published but not to Body, so Body should store
	// times as ages.
	Note bool
}
