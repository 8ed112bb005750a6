package incoming

import (
	"slices"
	"testing"
)

// A page of a bridge's ledger is bounded and survives a round trip. A damaged page changes nothing.
func FuzzPage(f *testing.F) {
	for _, text := range []string{"\x01", "\x01topicB\x02sum1sum2topicA\x01sum3topicC\x00", "\x01topicA\x01sum1topicB\x01s", "\x02"} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		var l, again Ledger
		if l.Load(0, text) != nil {
			if l.known || len(l.pages[0].entries) > 0 {
				t.Fatal("a damaged page has changed the ledger")
			}
			return
		}
		l.Touch(0)
		written := l.Changes()[0]
		if err := again.Load(0, written); err != nil || len(written) > len(text) {
			t.Fatalf("%q is written as %q: %v", text, written, err)
		}
		for k, e := range l.pages[0].entries {
			var sums []Sum
			if loaded := again.pages[0].entries[k]; loaded != nil {
				sums = loaded.sums
			}
			if len(sums) > maxSums || !slices.Equal(sums, e.sums) {
				t.Fatalf("the sums %v of %q return as %v", e.sums, k, sums)
			}
		}
	})
}
