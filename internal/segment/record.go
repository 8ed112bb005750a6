package segment

import (
	"time"

	"hearsay/peer/wire"
)

// Record is a message as it is saved: it stands alone, and holds nothing that belongs to one process.
type Record struct {
	Origin    wire.Origin
	Name      string // the publisher's
	Seq       uint64
	Published time.Time
	Before    time.Time    // when the origin's previous message was published, at the latest
	Context   wire.Context // the publisher's, if the message carries it
	Key       string       // under which it was published once. Only its publisher saves that
	Body      []byte

	// Note marks a record that is no message, but what the core remembers besides. Only Published and Body count. A note
	// replaces all earlier ones. Published follows corrections of the clock, so Body should hold times as ages.
	Note bool
}
