package bundle

import (
	"bytes"
	"slices"
	"testing"

	"hearsay/internal/core/log/position"
)

// A bundle survives a round trip, its ID names one text, and only the levels above 0 cite other bundles.
func FuzzParse(f *testing.F) {
	for _, text := range []string{"0 a:1 ffffffffffffffff:77", "2 1f 0A", "3 1f", "0 a:0", "0 a:18446744073709551615", "1"} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		b := Parse(text)
		if b == nil {
			return
		}
		if b.Level < 0 || b.Level > maxLevel || len(b.Entries) == 0 {
			t.Fatalf("%+v is accepted", b)
		}
		for _, e := range b.Entries {
			cites := e.Seq >= position.CitationSeq
			if e.Seq == 0 || cites != (b.Level > 0) {
				t.Fatalf("level %d has the entry %+v", b.Level, e)
			}
		}
		written := Format(b.Level, b.Entries)
		again := Parse(written)
		if again == nil || again.Level != b.Level || !slices.Equal(again.Entries, b.Entries) {
			t.Fatalf("%+v returns as %+v", b, again)
		}
		if (again.ID == b.ID) != bytes.Equal(written, text) {
			t.Fatalf("%q has the ID %x, and %q has %x", text, b.ID, written, again.ID)
		}
	})
}
