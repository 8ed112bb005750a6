package wire

import (
	"strings"
	"testing"
)

func TestATextCrossesALinkAsNotes(t *testing.T) {
	var reader NoteText
	for _, sent := range []string{"", "a", "8 bytes!", "küche/+/licht, an", strings.Repeat("x", MaxTopic), strings.Repeat("y", 10*MaxTopic)} {
		notes := AppendTextNotes(nil, "text", sent, 7)
		for i, note := range notes {
			var f Frame
			if _, err := Decode(AppendNote(nil, note), &f); err != nil {
				t.Fatal(err)
			}
			note, _ = f.Note()
			text, complete := reader.Add(note)
			if complete != (i == len(notes)-1) || complete && (text != sent[:min(len(sent), MaxTopic+1)] || note.Count != 7) {
				t.Fatalf("note %d of %q gives %q, %v", i, sent, text, complete)
			}
		}
	}
}
