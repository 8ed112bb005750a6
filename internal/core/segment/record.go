package segment

import (
	"time"

	"hearsay/internal/core/wire"
)

// Record is a message in the form in which it is saved. It is self-contained, and has no state of the process that saved it.
type Record struct {
	Origin    wire.Origin
	Name      string // the publisher's name
	Seq       uint64
	Published time.Time
	Before    time.Time    // the latest possible publication time of the origin's previous message
	Context   wire.Context // the publisher's trace context, if the message has one
	Key       string       // the idempotency key, if any; only the publishing peer saves it
	Body      []byte

	// Late means that the message was delayed while its publisher was down or isolated. Downtime does not count toward the age
	// of such a message, so Published may have been moved forward. Held is by how much: Published minus Held is the estimated
	// publication time.
	Late bool
	Held time.Duration

	// Local means that the message did not come from a neighbor. This peer published it, or a sender handed it over to this
	// peer.
	Local bool
	// Unshared says how far neighbors had acknowledged this peer's messages when the record was created: no neighbor had those
	// with this timestamp or a later one. It is zero unless Local or Note is set.
	Unshared time.Time

	// Note means that the record has a snapshot of the peer's other state instead of a message. Each such record replaces all
	// earlier ones, and uses only Published, Unshared and Body. If the wall clock turns out to be wrong, the saver corrects
	// Published but not Body. So Body should store times relative to Published.
	Note bool
}
