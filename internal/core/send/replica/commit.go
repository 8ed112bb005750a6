package replica

import (
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/wire"
)

// The notes with which a short-lived sender has its messages committed. To commit a message is to
// store it as durably as a message that a program sends at the committing peer.
const (
	// NoteCommits promises answers to NoteCommit. Count is the number of disks that a commit needs.
	NoteCommits wire.NoteKind = "commits"
	// NoteCommit asks a peer to commit a range of messages that it has received.
	NoteCommit wire.NoteKind = "commit"
	// NoteCommitted reports that the range of a NoteCommit is committed.
	NoteCommitted wire.NoteKind = "committed"
)

// CommitRole is a peer's part in commits. The zero value neither offers them nor waits for them.
type CommitRole struct {
	// Disks is the number of disks that a commit at this peer needs. It is 0 if the peer offers none.
	Disks int
	// Awaits says that this peer's messages count as sent only once they are committed, if the
	// neighbor offers that.
	Awaits bool
}

// Commit is a sender's request to commit a range of its messages.
type Commit struct {
	Range
	from *link
}

// CommitRequested reports whether TakeCommits has a request to return.
func (s *State) CommitRequested() bool { return s.commitRequested }

// TakeCommits returns the latest request of each link that has no commit in progress. The caller
// must pass each to EndCommit. So a link has at most one commit in progress and one waiting.
func (s *State) TakeCommits(now time.Time) (commits []Commit) {
	s.commitRequested = false
	for _, l := range s.links {
		if l.nextCommit == (Range{}) || l.committing {
			continue
		}
		l.renewLookups(now)
		if l.lookups < maxLookups {
			commits = append(commits, Commit{l.nextCommit, l})
			l.committing = true
		} else {
			s.Dropped++
		}
		l.nextCommit = Range{}
	}
	return commits
}

// EndCommit ends a commit. A failed one gets no answer, and the sender repeats its request.
func (s *State) EndCommit(c Commit, succeeded bool) {
	c.from.committing = false
	if succeeded {
		c.from.send(NoteCommitted, c.Range)
	}
	s.commitRequested = s.commitRequested || c.from.nextCommit != Range{}
}

// Abandoned reports whether the sender's link has ended.
func (c Commit) Abandoned() bool { return c.from.down }

// Retained returns the part of the range that the retention has left in the log. That part is empty
// if its First is above its Last. received is false if a message of the range has never arrived.
func (c Commit) Retained(log *journal.Log) (part Range, received bool) {
	o := log.OriginOf(c.Publisher)
	if o == nil || o.Upto < c.Last {
		return Range{}, false
	}
	for hole := range o.Holes {
		if hole.Low < c.Last && c.First <= hole.High {
			return Range{}, false
		}
	}
	c.from.lookups += min(o.Upto, uint64(log.Messages()))
	part = c.Range
	if o.Lost < c.First {
		part.First = max(c.First, Oldest(log, c.Publisher))
	}
	return part, part.First > part.Last || Keeps(log, part)
}
