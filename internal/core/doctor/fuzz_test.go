package doctor

import (
	"reflect"
	"strings"
	"testing"
	"unicode"
)

// A reply is safe to print. It survives a round trip, except for the neighbors that do not fit.
func FuzzParseReply(f *testing.F) {
	id := strings.Repeat("a1", 16)
	f.Add([]byte("REPORT 1700000000000 10.0.0.1:7 - " + id + " true\n"))
	f.Add([]byte("REPORT -1 [fe80::1%\x1b]:7 \x1b \x1b false more\nPONG 1\n"))
	f.Add([]byte("REPORT 1 10.0.0.1:7 busy - false\n" + strings.Repeat("SHUFFLEREPLY "+id+" till 10.0.0.2:7 1\n", 20)))
	f.Fuzz(func(t *testing.T, text []byte) {
		r, ok := ParseReply(text)
		if !ok {
			return
		}
		written := r.Append(nil)
		unsafe := func(c rune) bool { return c != '\n' && !unicode.IsPrint(c) }
		if len(written) > maxReply || strings.ContainsFunc(string(written), unsafe) {
			t.Fatalf("the reply is too long, or not printable: %q", written)
		}
		again, ok := ParseReply(written)
		if len(written) > maxReply/2 {
			r.Neighbors = r.Neighbors[:len(again.Neighbors)]
		}
		if !ok || !reflect.DeepEqual(again, r) {
			t.Fatalf("%+v returns as %+v", r, again)
		}
	})
}
