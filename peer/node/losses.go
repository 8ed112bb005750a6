package node

import (
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/read/lag"
	"hearsay/internal/core/read/readers"
)

// givenUpShownFor is how long the status warns of a discarded message. The alert lasts as long.
const givenUpShownFor = 10 * time.Minute

// lossCounts counts the messages that this peer's readers did not get, or did not handle. It is
// safe for concurrent use.
type lossCounts struct {
	known, possible atomic.Uint64
	givenUp         atomic.Uint64
	lastGivenUp     atomic.Pointer[discard]
}

// discard is a reader's report that it has skipped a message.
type discard struct {
	cause string
	at    time.Time
}

func (c *lossCounts) add(lost readers.Losses) {
	if lost != (readers.Losses{}) {
		c.known.Add(lost.Known())
		c.possible.Add(lost.Possible())
	}
}

func (c *lossCounts) total() uint64 { return c.known.Load() + c.possible.Load() }

// noteError counts a reader's error if it says that the reader has discarded the message.
func (c *lossCounts) noteError(text string) {
	cause, discarded := strings.CutPrefix(text, lag.GivenUp)
	if discarded {
		c.givenUp.Add(1)
		c.lastGivenUp.Store(&discard{cause: cause, at: time.Now()})
	}
}

func (c *lossCounts) addTo(status *Status) {
	m := &status.Messages
	last := c.lastGivenUp.Load()
	m.KnownLosses = c.known.Load()
	m.PossibleLosses = c.possible.Load()
	m.GivenUp = c.givenUp.Load()
	if last == nil || time.Since(last.at) >= givenUpShownFor {
		return
	}
	status.Warnings = append(status.Warnings, Warning{
		Cause:  "reader-gave-up",
		Text:   fmt.Sprintf("readers at this peer have discarded messages (%d since its start), the last one after the error %.200q", m.GivenUp, last.cause),
		Remedy: "fix the reader, which `hearsay readers` lists if it has a name, and replay its dead letters, or repeat the requests, which get none",
	})
}

// gapWarning returns what the log says of a gap.
func gapWarning(lost readers.Losses, cause journal.GapCause) string {
	if lost.Proven > 0 {
		return gapWarnings[journal.GapGone] + "; at least one message is certainly missing"
	}
	return gapWarnings[cause]
}
