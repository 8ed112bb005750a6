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

	// Late says that the message was held back while its publisher was off or alone. Held is by how much Published is later than the
	// best guess of the publication, since an outage has not counted toward the message's age.
	Late bool
	Held time.Duration

	// Local says that the message was published at this peer, or handed to it by a sender, and did not come from a neighbor.
	Local bool
	// Unshared is the date from which no neighbor had confirmed the local messages when this record was made. Local messages and
	// notes have it. It is zero in a record that does not say.
	Unshared time.Time

	// Note marks a record that is no message, but what the core remembers besides. Only Published, Unshared and Body count. A note
	// replaces all earlier ones. Published follows corrections of the clock, so Body should hold times as ages.
	Note bool
}
