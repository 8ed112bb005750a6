package wire

import (
	"math"
	"testing"
	"time"
)

func decodeNote(t *testing.T, frame string) (Note, bool) {
	t.Helper()
	var f Frame
	if _, err := Decode([]byte(frame), &f); err != nil {
		t.Fatal(err)
	}
	return f.Note()
}

func TestNoteRoundTrips(t *testing.T) {
	for _, note := range []Note{{Kind: NoteCovers}, {NoteGone, 0xabc, 7, time.Second}, {NoteCovers, math.MaxUint64, MaxSeq, MaxTime}} {
		if got, ok := decodeNote(t, string(AppendNote(nil, note))); !ok || got != note {
			t.Errorf("%+v comes as %+v", note, got)
		}
	}
}

func TestOtherOriginFramesAreNoNotes(t *testing.T) {
	if _, ok := decodeNote(t, "ORIGIN 0 0b7c9d2e51f04a68b3c7d2e9f0a1b2c3.1 gone,1,1\n"); ok {
		t.Error("a publisher's name is taken for a note")
	}
	for _, name := range []string{"gone", "gone,x,1", "gone,1,-1", "gone,1,1000000000000", "gone,9223372036854775808,1"} {
		if note, ok := decodeNote(t, "ORIGIN 0 "+noteOrigin+"1 "+name+"\n"); !ok || note.Kind != "" {
			t.Errorf("%q gives %+v", name, note)
		}
	}
}
