package wire

import (
	"bytes"
	"encoding/binary"
)

// A text, such as a name or a filter, travels as a series of notes of one kind. Each has eight bytes
// of it in its Subject, padded with zeros. The Count is 0 in all notes but the last.

// AppendTextNotes appends the notes that carry text, which must not contain a zero byte. last is
// the Count of the last note, and must not be 0.
func AppendTextNotes(notes []Note, kind NoteKind, text string, last uint64) []Note {
	for {
		var word [8]byte
		text = text[copy(word[:], text):]
		note := Note{Kind: kind, Subject: binary.BigEndian.Uint64(word[:])}
		if text == "" {
			note.Count = last
			return append(notes, note)
		}
		notes = append(notes, note)
	}
}

// NoteText reassembles the texts of one kind of note on one link. The zero value is ready to use.
type NoteText struct{ partial []byte }

// Add takes the next note, and returns the text if that note completes it. A text that is much
// longer than MaxTopic is cut off.
func (t *NoteText) Add(n Note) (text string, complete bool) {
	if len(t.partial) <= MaxTopic {
		t.partial = binary.BigEndian.AppendUint64(t.partial, n.Subject)
	}
	if n.Count == 0 {
		return "", false
	}
	text = string(bytes.TrimRight(t.partial, "\x00"))
	t.partial = nil
	return text, true
}
