package loss

import (
	"math"
	"time"

	"hearsay/internal/core/log/timing"
)

// This file answers one question: does this reader expect this message? A reader gets a message
// that it expects, or else a report of its loss (classify.go). It skips any other message silently.
// The table in expects_test.go is the specification.

// Kind says what a peer has, or knows, of a message.
type Kind uint8

// The kinds of message.
const (
	// Available is a message that the log has, or that backfill may still bring.
	Available Kind = iota
	// Value is a kept message that the reader would get from the table of values, not from the log.
	Value
	// Removed is a message that the log cannot deliver, although that message or a later one of its
	// publisher has arrived. For example, it has expired or was evicted.
	Removed
	// NeverArrived is a lost message whose sequence number is above all that have arrived from its
	// publisher. The peer knows of it only from a neighbor or from its data folder.
	NeverArrived
	// Outage stands for the messages that a stop of all peers may have lost (outage.go).
	Outage
	// Unnamed stands for lost messages of which the peer knows only the latest possible date.
	Unnamed
)

// ExpectFacts are the facts that decide whether a reader expects a message that it has not read.
type ExpectFacts struct {
	Kind      Kind
	Published time.Duration // Published is the message's date.

	timing.Window // Window has the reader's start times.

	// HasMark means that the reader has a sequence number of this publisher, after which it
	// continues.
	HasMark bool
	// UpToFloor means that the reader's first peer had this message, or a later one of its publisher,
	// when the reader began. A reader of the log starts behind those, so only other kinds need it.
	UpToFloor bool
	// FromPast means that the reader has resumed from a position, or has asked for old messages.
	FromPast bool
	// ReadUntil is the time up to which the reader had read everything when it saved its position.
	// It is needed only for a Value.
	ReadUntil time.Duration
	// Late means that the peer learned of the message long after its publication. It is needed only
	// for a message that NeverArrived.
	Late bool
	// SavedBeforeOutage means that the reader's position was saved before this Outage was declared.
	SavedBeforeOutage bool
}

// anyDate is the result of expectedFrom if the message's date does not matter.
const anyDate time.Duration = math.MinInt64

// Expects reports whether a reader expects a message.
func Expects(f *ExpectFacts) bool { return f.Published >= f.expectedFrom() }

// expectedFrom returns the earliest date at which the reader expects the message.
func (f *ExpectFacts) expectedFrom() time.Duration {
	if f.UpToFloor {
		return timing.Never
	}
	switch f.Kind {
	case Available, Value, Removed:
		if f.HasMark {
			// Sequence numbers are exact, and dates are not. With the mark 7, message 8 is
			// expected.
			return anyDate
		}
		return f.unmarkedStart()
	case NeverArrived:
		return f.neverArrivedStart()
	case Outage:
		if f.SavedBeforeOutage {
			return anyDate
		}
	}
	// An Outage or an Unnamed loss proves nothing, so it gets no margin. With one, each reader that
	// starts right after a restart of all peers would get a false warning.
	return max(f.ReportFrom, f.UnmarkedFrom)
}

// unmarkedStart is expectedFrom for a publisher of which the reader has read nothing.
func (f *ExpectFacts) unmarkedStart() time.Duration {
	switch {
	case f.Kind == Value:
		// A position has no marks for transient values, so only a date can prevent a repeat.
		return max(f.Since, f.ReadUntil)
	case f.Kind == Removed && f.FromPast:
		// Such a reader takes older messages than it relies on. With a retention of 80 minutes, a
		// reader of the history takes all 80, but the oldest 10 may expire before it gets to them.
		return max(f.Since, f.reportsFrom())
	default:
		return f.Since
	}
}

// neverArrivedStart is expectedFrom for a message that NeverArrived. The reader's previous peer has
// reported such losses up to ReportFrom, so the date matters even if the reader has a mark.
func (f *ExpectFacts) neverArrivedStart() time.Duration {
	switch {
	case f.HasMark:
		return f.reportsFrom()
	case f.Late:
		// No peer knew of the message in time, so the reader cannot have read it.
		return max(f.reportsFrom(), min(f.ReportFrom, f.UnmarkedFrom))
	default:
		// A position drops old marks, and then takes everything before UnmarkedFrom as read.
		return max(f.reportsFrom(), f.UnmarkedFrom)
	}
}

// reportsFrom is ReportFrom, moved back by its possible error so that no loss is overlooked.
func (f *ExpectFacts) reportsFrom() time.Duration { return f.ReportFrom - f.Margin }

// ExpectFacts returns the facts that the cursor knows. The caller adds those about the publisher.
func (c *Cursor) ExpectFacts(kind Kind, published time.Duration) ExpectFacts {
	return ExpectFacts{Kind: kind, Published: published, Window: c.Window, FromPast: c.FromPast}
}
