package plumtree

import (
	"encoding/binary"
	"hash/crc32"
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/wire"
)

// This file compares the checksum of our last messages with that of a neighbor's messages under the
// same sequence numbers. A difference reveals that this peer was reverted to a snapshot (fork.go).
//
// In both notes, Subject is the publisher. Age is no time here, but encodes a number of messages as
// milliseconds.

const (
	// noteCompare asks for the checksum of the messages up to the number Count.
	noteCompare wire.NoteKind = "compare"
	// noteCompared answers with the checksum in Count. It covers only as many of the last messages
	// as the neighbor has without a hole.
	noteCompared wire.NoteKind = "compared"
	// maxCompared is how many messages are compared. One would not do, because texts repeat. More
	// would cost each new link more reads from the disk.
	maxCompared = 256
)

// check is the comparison of our last messages of one origin with one neighbor's.
type check struct {
	branch *branch
	last   uint64 // last is the highest number that both have.

	answered bool
	theirs   uint32 // theirs is the neighbor's checksum.
	count    uint64 // count is how many messages it covers.
	ours     sum
}

// sum is a checksum of consecutive messages, while they are read.
type sum struct {
	scan  journal.Scan
	value uint32
	count uint64 // count is how many messages value covers.
	last  uint64 // last is the number of the last of them.
}

func newSum(o *journal.Origin, last uint64, count time.Duration) sum {
	after := last - min(last, uint64(count.Milliseconds()), maxCompared)
	return sum{scan: journal.Scan{Origin: o, After: after, Last: last, Since: unknown}}
}

// read reports whether the checksum is complete.
func (s *sum) read(log *journal.Log) (done bool) {
	done = s.scan.Read(log, s.add)
	if done && s.last != s.scan.Last {
		s.count = 0
	}
	return done
}

func (s *sum) add(c *journal.Chunk, e *journal.Entry) bool {
	if e.Seq != s.last+1 {
		s.value = 0
		s.count = 0
	}
	body := c.Text(e)
	if wire.MayExpire(body) { // A relay may have shortened the time to live (late.go).
		body = body[wire.NewSealer(s.scan.Origin.ID).HeadLen(body, e.Seq):]
	}
	s.value = crc32.Update(s.value, crc32.IEEETable, binary.AppendUvarint(nil, uint64(len(body))))
	s.value = crc32.Update(s.value, crc32.IEEETable, body)
	s.count++
	s.last = e.Seq
	return true
}

// plan schedules a comparison of the messages of b up to the sequence number last.
func (k *forkLink) plan(b *branch, last uint64) {
	for i := range k.checks {
		if c := &k.checks[i]; c.branch == b {
			c.last = max(c.last, last)
			return
		}
	}
	k.checks = append(k.checks, check{branch: b, last: last})
}

// ask requests the planned checksums from a new neighbor. It leaves out the messages that are
// already known to differ.
func (f *fork) ask(l *link) {
	l.fork.checks = slices.DeleteFunc(l.fork.checks, func(c check) bool { return c.last <= c.branch.taken.Last })
	for _, c := range l.fork.checks {
		count := min(c.last-c.branch.taken.Last, maxCompared)
		f.sendCompareNote(l, noteCompare, journal.Publisher(c.branch.origin.ID), c.last, count)
	}
}

func (f *fork) sendCompareNote(l *link, kind wire.NoteKind, publisher, number, count uint64) {
	note := wire.Note{Kind: kind, Subject: publisher, Count: number, Age: time.Duration(count) * time.Millisecond}
	f.send(l, wire.AppendNote(nil, note))
}

func (f *fork) onQuestion(l *link, note wire.Note) {
	l.fork.questions++
	switch o := f.log.OriginOf(note.Subject); {
	case l.fork.questions > maxBranches:
		f.stats.Limits["fork-unchecked"]++
	case o == nil:
		f.sendCompareNote(l, noteCompared, note.Subject, 0, 0)
	default:
		l.fork.answers = append(l.fork.answers, newSum(o, note.Count, note.Age))
	}
}

func (k *forkLink) onAnswer(note wire.Note) {
	for i := range k.checks {
		if c := &k.checks[i]; !c.answered && journal.Publisher(c.branch.origin.ID) == note.Subject {
			c.answered = true
			c.theirs = uint32(note.Count)
			c.ours = newSum(&c.branch.origin.Origin, c.last, note.Age)
			c.count = c.last - c.ours.scan.After
		}
	}
}

// isBusy reports whether a comparison is in progress at either end.
func (k *forkLink) isBusy() bool { return len(k.checks)+len(k.answers) > 0 }

// compare continues the comparisons of a link.
func (f *fork) compare(l *link) {
	k := &l.fork
	for len(k.answers) > 0 && k.answers[0].read(&f.log) {
		s := &k.answers[0]
		f.sendCompareNote(l, noteCompared, journal.Publisher(s.scan.Origin.ID), uint64(s.value), s.count)
		k.answers = slices.Delete(k.answers, 0, 1)
	}
	for len(k.checks) > 0 && f.decide(l, &k.checks[0]) {
		k.checks = slices.Delete(k.checks, 0, 1)
		f.handoff.confirm(l)
	}
}

// decide finishes the comparison c if both checksums are ready, and records a fork if they differ.
// It reports whether c has ended. A comparison also ends after 30 seconds, for example if a disk
// hangs, because the neighbor's acknowledgments do not count until then.
func (f *fork) decide(l *link, c *check) (ended bool) {
	if c.answered && c.ours.read(&f.log) {
		if c.count > 0 && c.ours.count == c.count && c.ours.value != c.theirs {
			f.onFork(l, c.branch, c.last)
		}
		return true
	}
	// The time is that of an answered ping, so a long queue on a slow link does not count.
	overdue := l.transit.sentAfter-l.transit.linkedAt > unclaimedPatience
	if overdue {
		f.stats.Limits["fork-unchecked"]++
	}
	return overdue
}
