package wire

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Note is a fact about the mesh's memory that one peer tells another. Package journal says what the kinds mean.
//
// It travels as an ORIGIN frame that no publisher can have, since its ID is all zeros:
//
//	ORIGIN 0 00000000000000000000000000000000.SUBJECT KIND,COUNT,AGE
//
// A peer that does not know notes takes it for the name of origin 0. That does no harm before origin 0 has its true name.
// So a peer sends notes first on a new link, and later only to a neighbor that has sent some too.
type Note struct {
	Kind    NoteKind
	Subject uint64        // a clock or a publisher, in hex
	Count   uint64        // 0 to MaxSeq
	Age     time.Duration // how long ago it happened, in milliseconds: 0 to MaxTime
}

// NoteKind says what a note is about. A peer ignores kinds that it does not know.
type NoteKind string

// The kinds of note.
const (
	NoteClock  NoteKind = "clock"  // the oldest clock known is Subject, which began Age ago
	NoteUsed   NoteKind = "used"   // clock Subject began Age ago, and a position referred to it Count milliseconds ago
	NoteCovers NoteKind = "covers" // the memory goes back by Age; Count is 1 if a peer without notes has taken part
	NoteGone   NoteKind = "gone"   // message Count of publisher Subject, published Age ago, is no longer to be had
	NoteLacks  NoteKind = "lacks"  // that message exists, and has not come yet
	NoteLate   NoteKind = "late"   // a message published Age ago reached a peer only Count milliseconds ago
	NoteKeeps  NoteKind = "keeps"  // the sender keeps messages for Age, and Count bytes of them
	NoteValues NoteKind = "values" // the digest of the sender's kept values is Subject, and that of its deletions Count

	NoteCan   NoteKind = "can"   // Count is the sum of what the sender can: see CanRounds
	NoteTable NoteKind = "table" // the digest of the sender's values and deletions is Subject; a complete table is Count links away
	NoteFloor NoteKind = "floor" // the sender has forgotten the deletions up to version Count

	NoteDropped NoteKind = "dropped" // more messages are gone than the sender can name; the newest was published Age ago

	NoteDisk     NoteKind = "disk"     // some peer has a disk. The sender saves messages for Count milliseconds; 0 if it has none
	NoteDiskless NoteKind = "diskless" // a peer without a disk was the neighbor of one with a disk, Age ago
)

// The parts of the count of a NoteCan. A peer sends a frame of a later release only to a neighbor that can take it.
const (
	CanRounds    = 1 << iota // it takes SUMS, VALUE and SYNCED
	CanOnlyVisit             // it ends soon, so no peer should rely on it
	CanLanes                 // it takes LANE, and tells its clock as a time to live needs
)

// noteOrigin is how the origin of a note begins.
const noteOrigin = "00000000000000000000000000000000."

// AppendNote appends the frame of a note. A count or an age that is out of range becomes the nearest that is not.
func AppendNote(b []byte, n Note) []byte {
	age := min(max(n.Age, 0), MaxTime)
	return AppendNamed(b, Named{
		Origin: Origin(noteOrigin + strconv.FormatUint(n.Subject, 16)),
		Name:   fmt.Sprintf("%s,%d,%d", n.Kind, min(n.Count, MaxSeq), age.Milliseconds()),
	})
}

// Note returns the note that a frame carries, and whether it is one. A malformed note has no kind.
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
