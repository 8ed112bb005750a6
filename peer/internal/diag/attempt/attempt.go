// Package attempt describes one run of the command of `hearsay listen --exec`. Package consumer
// fills in the description, and package telemetry turns it into a span.
package attempt

import (
	"time"

	"hearsay/internal/core/wire"
)

// The outcomes of an attempt.
const (
	Succeeded = "succeeded"
	Failed    = "failed"
	TimedOut  = "timeout"
	Stopped   = "stopped" // the command was stopped along with the reader; this is not an error
)

// An Attempt is one finished run of the command for one message.
type Attempt struct {
	Context, Parent wire.Context // the attempt's own span, and the message's span
	Start, End      time.Time

	MessageID string
	Topic     string // empty for a plain message
	Size      int    // bytes of the payload
	Kept      bool

	Number   int // counts the attempts for this message, from 1
	Outcome  string
	ExitCode int    // negative if the command has no exit code, for example after a signal
	Error    string // set if Outcome is Failed or TimedOut
	GivenUp  bool   // no further attempt follows this failure
}
