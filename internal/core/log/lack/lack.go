// Package lack defines the types with which a peer answers one question: does it have all messages?
//
// The answer is computed in one place, internal/core/plumtree/account.go. Its inputs are the holes in the log, the neighbors' high-water
// marks, and what is known about missing messages. The answer is never stored. The status, the end of a read by time, and the
// waits "caught-up" and "handed-over" all use that computation.
//
// A peer compares its log with its neighbors' logs, and with the messages that the neighbors know to exist. For a read by time,
// package internal/core/member/roll also checks the other machines of the site. A peer knows nothing about an unreachable machine that
// has no record in that package's roster.
package lack

import (
	"cmp"
	"time"

	"hearsay/internal/core/wire"
)

// State summarizes whether a peer has everything that its neighbors have.
type State string

// The states.
const (
	// Loading means that the peer knows of messages or values that have not arrived yet, or that it has only just begun to look
	// for neighbors.
	Loading State = "loading"
	// Complete means that the peer has everything that its neighbors have announced, as far as its retention limits allow.
	Complete State = "complete"
	// Alone means that the peer has no neighbor to compare itself with.
	Alone State = "alone"
)

// Account counts the messages that a peer currently lacks.
type Account struct {
	State   State
	Missing uint64 // messages published since the peer started that are known to exist and have not arrived
	Awaited uint64 // older or unsaved messages that may still be backfilled; at least 1 while State is Loading

	// Unoffered counts older messages that the peer would retain, but that no neighbor has. Until the peer stops waiting for
	// them, they are also included in Awaited.
	Unoffered uint64
}

// Cause says why the result of a read may be incomplete. It is empty if the result is complete.
type Cause string

// The causes.
const (
	// Expired means that the reader's start time is further back than the retention time.
	Expired Cause = "expired"
	// Lost means that the reader was notified of missed messages, or of a gap.
	Lost Cause = "lost"
	// NoNeighbor means that the peer has no neighbor, and does not know of any missing peer or message.
	NoNeighbor Cause = "alone"
	// Unreached means that some messages may be at a peer that cannot be reached. The signs are a missing machine, a neighbor
	// that has disappeared or does not respond, or messages that are known to exist but that no neighbor has.
	Unreached Cause = "unreached"
	// Vanished means that a neighbor which is not on the roster has disappeared, and that the peer has
	// no event from it. It was probably a program that only reads.
	Vanished Cause = "vanished"
	// DiskStalled means that neighbors have more messages, but the peer's disk accepts no writes.
	DiskStalled Cause = "disk"
)

// IsFault reports whether the cause is a fault that keeps messages from the reader, so that a
// later read may get more. The other causes are also found at a healthy site.
func (c Cause) IsFault() bool { return c == Unreached || c == DiskStalled }

// Query asks whether a peer has the messages that were published between two times. Times count from the peer's start.
type Query struct {
	Since time.Duration
	Until time.Duration
	AsOf  time.Duration // the answer must rest on what the neighbors have reported after this time
}

// Verdict is the answer to a Query. The zero value means that the peer has all requested messages.
type Verdict struct {
	Wait   bool   // some messages may be in flight, so the caller must ask again later
	Cause  Cause  // why some messages may be missing, although none is in flight
	Absent Absent // the unreachable peers if Cause is Unreached, as far as their names are known
	// Vanished names the former neighbors that give the cause Vanished, formatted like Absent. That
	// cause is never in the field Cause, because it is no reason to stop waiting for messages.
	Vanished string
}

// Absent names the unreachable peers that may have messages of the queried time range. Each field is a list of names, formatted
// for use in a sentence. It is empty if there are none.
type Absent struct {
	Machines string // the machines that are on the site's roster
	Unlisted string // former neighbors that are not on the roster
}

// And merges the verdicts of two checks of the same query. The result says that no message is missing only if both verdicts do.
func (v Verdict) And(other Verdict) Verdict {
	v.Vanished = cmp.Or(v.Vanished, other.Vanished)
	other.Vanished = v.Vanished
	switch {
	case v.Wait || other.Wait:
		return Verdict{Wait: true}
	case v.Cause == "", other.Absent != Absent{}, v.Cause == NoNeighbor && other.Cause != "":
		return other
	}
	return v
}

// Neighbor contains what the remote peer of a link has reported about itself.
type Neighbor struct {
	// Windowed means that this peer uses a send window toward the neighbor, even if the link is part of the broadcast tree. It
	// does so unless the connection is known to have high bandwidth. The window limits the messages that the neighbor may
	// already have.
	Windowed  bool
	Withholds bool // the neighbor may apply flow control to this peer, even on a link of the broadcast tree
	Visitor   bool // the neighbor is short-lived, so its reports do not count
	LessRoom  bool // the neighbor's size limit is clearly lower than this peer's
	MoreRoom  bool // the neighbor's size limit is clearly higher than this peer's

	Retain time.Duration // the neighbor's retention time; 0 if it is unknown
}

// Limits contains the retention time and the size limit of a peer's log.
type Limits struct {
	Retain time.Duration
	Bytes  int64
}

// Shortfall describes the part of a neighbor's log that a caught-up peer does not retain, because its own limits are lower.
type Shortfall struct {
	Neighbor    string
	Own, Theirs Limits

	ByAge  bool // the peer's retention time is a cause
	BySize bool // the peer's size limit is a cause

	// Held is the number of messages that the neighbor has. Messages is Held minus the number that this peer has. Both are 0 if
	// the neighbor's release does not report its count. In that case ByAge and BySize are only likely causes. The name Held is public,
	// and has nothing to do with the hold of a date.
	Held, Messages uint64
}

// Any reports whether at least one of the peer's limits causes a shortfall.
func (s Shortfall) Any() bool { return s.ByAge || s.BySize }

// Handover describes a neighbor's progress in copying all data of this peer. The name Holder is public, and has nothing to do
// with the hold of a date.
type Handover struct {
	Done     bool
	Holder   wire.Conn // the neighbor that has all the data, or is closest to having it; 0 if there is none
	Lacks    uint64    // how many messages Holder still lacks
	Obstacle Obstacle  // what blocks the handover; empty while copying makes progress
}

// Obstacle says why no neighbor can take over all data of a peer.
type Obstacle string

// The obstacles.
const (
	// NobodyThere means that the peer has no long-running neighbor.
	NobodyThere Obstacle = "alone"
	// NoDisk means that the peer has a data folder, and the neighbor has none.
	NoDisk Obstacle = "no-disk"
	// KeepsLess means that the neighbor's limits are too small for the peer's messages or values.
	KeepsLess Obstacle = "keeps-less"
	// DiskBehind means that the neighbor is waiting for its disk to catch up.
	DiskBehind Obstacle = "disk-behind"
	// FilesLost means that files of the neighbor's data folder were deleted while it was running.
	FilesLost Obstacle = "files-lost"
)
