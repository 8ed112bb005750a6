package wire

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Note is a piece of metadata that a peer sends to a neighbor, mostly about which messages the mesh has or has lost. Package
// journal defines the meaning of each kind.
//
// A note is encoded as an ORIGIN frame with an all-zero peer ID, which no real publisher has:
//
//	ORIGIN 0 00000000000000000000000000000000.SUBJECT KIND,COUNT,AGE
type Note struct {
	Kind    NoteKind
	Subject uint64        // identifies a clock or a publisher, or holds a digest; encoded in hex
	Count   uint64        // 0 to MaxSeq
	Age     time.Duration // the time since the event, 0 to MaxTime; encoded in milliseconds
}

// NoteKind says what a note is about. A peer ignores kinds that it does not know.
type NoteKind string

// The kinds of note.
const (
	NoteClock NoteKind = "clock" // the oldest clock that the sender knows is Subject, which started Age ago
	NoteUsed  NoteKind = "used"  // clock Subject started Age ago, and a reader's position used it Count milliseconds ago
	// NoteCovers says that the sender can account for all messages of the period Age before now: each is either available or
	// known to be missing. Count is 1 if a peer that does not support notes has been part of the mesh. Subject is 1 if all peers
	// of that period have passed nonces on.
	NoteCovers NoteKind = "covers"
	NoteGone   NoteKind = "gone"  // message Count of publisher Subject, published Age ago, is no longer available
	NoteLacks  NoteKind = "lacks" // message Count of publisher Subject exists, but has not arrived yet
	NoteLate   NoteKind = "late"  // a message was published Age ago, and arrived late, Count milliseconds ago
	NoteKeeps  NoteKind = "keeps" // the sender's retention limits: Age is the time, and Count is the size in bytes

	NoteCan NoteKind = "can" // Count holds the sender's capability flags; see CanAll
	// NoteTable carries the digest of the sender's table of values in Subject. Count is the number of hops from the sender to
	// the nearest peer that has all values.
	NoteTable NoteKind = "table"
	NoteFloor NoteKind = "floor" // the sender has discarded its deletion markers (tombstones) up to version Count

	// NoteDropped says that more messages are gone than the sender can list. The newest was published Age ago. Count is 1 if a
	// peer has corrected that age for a jumped clock.
	NoteDropped NoteKind = "dropped"

	// NoteDisk says that some peer in the mesh has a disk. Count is the sender's own retention time on disk in milliseconds, or
	// 0 if the sender has no disk.
	NoteDisk NoteKind = "disk"
	// NoteDiskless says that a peer without a disk was a neighbor of a peer with a disk, Age ago.
	NoteDiskless NoteKind = "diskless"
)

// noteOrigin is the prefix of the origin in a note's frame.
const noteOrigin = "00000000000000000000000000000000."

// AppendNote appends the frame of a note to b. It clamps the count and the age to their valid ranges.
func AppendNote(b []byte, n Note) []byte {
	age := min(max(n.Age, 0), MaxTime)
	return AppendNamed(b, Named{
		Origin: Origin(noteOrigin + strconv.FormatUint(n.Subject, 16)),
		Name:   fmt.Sprintf("%s,%d,%d", n.Kind, min(n.Count, MaxSeq), age.Milliseconds()),
	})
}

// Note returns the note in f, and reports whether f is a note. For a malformed note it returns the zero Note and true.
func (f *Frame) Note() (Note, bool) {
	if f.Verb != VerbOrigin {
		return Note{}, false
	}
	named := f.Control.(*Named)
	subject, isNote := strings.CutPrefix(string(named.Origin), noteOrigin)
	if !isNote {
		return Note{}, false
	}
	words := strings.Split(named.Name, ",")
	if len(words) < 3 {
		return Note{}, true
	}
	id, idErr := strconv.ParseUint(subject, 16, 64)
	count, countErr := strconv.ParseUint(words[1], 10, 63)
	age, ageErr := strconv.ParseUint(words[2], 10, 63)
	if idErr != nil || countErr != nil || ageErr != nil || age > uint64(MaxTime.Milliseconds()) {
		return Note{}, true
	}
	return Note{NoteKind(words[0]), id, count, time.Duration(age) * time.Millisecond}, true
}
