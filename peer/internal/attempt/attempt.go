// Package attempt describes one run of a reader's command. Package consumer makes the description, and package telemetry
// turns it into a span.
package attempt

import (
	"time"

	"hearsay/peer/wire"
)

// The outcomes of an attempt.
const (
	Succeeded = "succeeded"
	Failed    = "failed"
	TimedOut  = "timeout"
	Stopped   = "stopped" // with the reader, which is no error
)

// An Attempt has ended.
type Attempt struct {
	Context, Parent wire.Context // its own span, and that of the message
	Start, End      time.Time

	MessageID string
	Topic     string // empty for a plain message
	Size      int    // bytes of the payload
	Kept      bool

	Number   int // from 1
	Outcome  string
	ExitCode int    // negative if the command has none, as after a signal
	Error    string // of Failed and TimedOut
	GivenUp  bool   // no further attempt follows this failure
}
