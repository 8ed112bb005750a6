package lineage

import (
	"reflect"
	"strings"
	"testing"
)

// A lineage is bounded and survives a round trip. Two copies of it differ after one run of each.
func FuzzParse(f *testing.F) {
	f.Add("AAAAAAAA 0 AAAAAAAA,BBBBBBB2")
	f.Add("AAAAAAAA 18446744073709551615 AAAAAAAA")
	f.Add("AAAAAAAA 7 BBBBBBBB" + strings.Repeat(",CCCCCCCC", MaxRuns-1))
	f.Add("AAAAAAAA 7 BBBBBBBB" + strings.Repeat(",CCCCCCCC", MaxRuns))
	f.Fuzz(func(t *testing.T, text string) {
		l, ok := Parse(text)
		if !ok {
			return
		}
		if again, ok := Parse(l.String()); !ok || !reflect.DeepEqual(again, l) {
			t.Fatalf("%v returns as %v", l, again)
		}
		own := l.With("ORIGINAL")
		if len(own.Runs) > MaxRuns {
			t.Fatalf("%v has %d runs", own, len(own.Runs))
		}
		if Judge(l, own, nil) != Own {
			t.Fatalf("%v does not know its earlier run", own)
		}
		if Judge(l.With("THECLONE"), own, nil) != Clone {
			t.Fatalf("%v does not notice its clone", own)
		}
	})
}
