package bridging

import (
	"strings"
	"testing"
)

// A far end's report of a loss survives a round trip. Only a zero reports no loss, and a sum does not overflow.
func FuzzParseLoss(f *testing.F) {
	for _, text := range []string{"0", "17", "unknown", "", "-1", "9223372036854775808"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		l := ParseLoss(text)
		if again := ParseLoss(l.String()); again != l {
			t.Fatalf("%+v returns as %+v", l, again)
		}
		l.Add(l)
		isZero := text != "" && strings.Trim(text, "0") == ""
		if (l.Count() == 0) != isZero {
			t.Fatalf("two reports of %q count as %d messages", text, l.Count())
		}
	})
}
