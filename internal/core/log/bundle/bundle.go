package bundle

import (
	"crypto/sha256"
	"encoding/binary"
	"strconv"
	"strings"
	"time"

	"hearsay/internal/core/log/position"
)

const (
	// Size is how many entries a new bundle has. With 32, a position has at most about 30 plain marks and 50 citations, even if
	// the table of origins is full.
	Size = 32
	// maxLevel is the highest level. One such bundle covers more publishers than the table of origins contains.
	maxLevel = 2

	// CitedFor is the age, in retention times, up to which a position cites a bundle. It is also the age at which a position
	// drops a mark.
	CitedFor = 2
	// keptFor is the age, in retention times, from which a bundle may be deleted. No position of a running reader cites it then.
	keptFor = 2 * CitedFor
	// RipeAfter is how long a new bundle has to reach the disks and the other peers before a position cites it.
	RipeAfter = 2 * time.Second
)

// Bundle is a list of marks that many positions have in common. It is immutable.
type Bundle struct {
	ID      uint64
	Level   int
	Entries []Entry
	Written time.Time // by the clock of this peer's log
}

// Entry is a high-water mark in a bundle. Above level 0 it cites another bundle, and its Seq is position.CitationSeq.
type Entry struct{ Publisher, Seq uint64 }

// Format returns the text of a bundle.
func Format(level int, entries []Entry) []byte {
	text := strconv.AppendInt(nil, int64(level), 10)
	for _, e := range entries {
		text = strconv.AppendUint(append(text, ' '), e.Publisher, 16)
		if level == 0 {
			text = strconv.AppendUint(append(text, ':'), e.Seq, 10)
		}
	}
	return text
}

// Parse decodes the text of a bundle. It returns nil if the text is not one.
func Parse(text []byte) *Bundle {
	words := strings.Split(string(text), " ")
	level, err := strconv.Atoi(words[0])
	if err != nil || level < 0 || level > maxLevel || len(words) == 1 {
		return nil
	}
	sum := sha256.Sum256(text)
	b := &Bundle{ID: binary.BigEndian.Uint64(sum[:]), Level: level, Entries: make([]Entry, 0, len(words)-1)}
	for _, word := range words[1:] {
		e, ok := parseEntry(level, word)
		if !ok {
			return nil
		}
		b.Entries = append(b.Entries, e)
	}
	return b
}

func parseEntry(level int, word string) (e Entry, ok bool) {
	if level > 0 {
		id, err := strconv.ParseUint(word, 16, 64)
		return Entry{id, position.CitationSeq}, err == nil
	}
	name, number, _ := strings.Cut(word, ":")
	publisher, nameErr := strconv.ParseUint(name, 16, 64)
	seq, numberErr := strconv.ParseUint(number, 10, 64)
	return Entry{publisher, seq}, nameErr == nil && numberErr == nil && 0 < seq && seq < position.CitationSeq
}
