package crossing

import (
	"encoding/json"
	"reflect"
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

const origin = "0123456789abcdef0123456789abcdef.1f"

// The format is stored with messages.
const stored = origin + ".7 1798545600123 till-3 AAAAAAAA,BBBBBBBB 42 order 17"

func TestAStoredTrailIsRead(t *testing.T) {
	want := Trail{From{origin + ".7", "till-3", time.UnixMilli(1798545600123).UTC(), "order 17"}, []string{"AAAAAAAA", "BBBBBBBB"}, 42}
	if got, ok := Parse(stored); !ok || !reflect.DeepEqual(got, want) || want.String() != stored {
		t.Errorf("got %+v and %q", got, want.String())
	}
}

func FuzzParse(f *testing.F) {
	for _, text := range []string{stored, "", origin + ".7 9223372036854775807 a b 0", origin + ".7 -1 a  0 "} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		trail, ok := Parse(text)
		if !ok {
			return
		}
		again, _ := Parse(trail.String())
		if _, err := json.Marshal(trail.From); err != nil || len(trail.Sites) == 0 || !reflect.DeepEqual(again, trail) {
			t.Errorf("%+v becomes %+v: %v", trail, again, err)
		}
	})
}

func TestAValueReplacesAllButTheSameOrALaterOneOfItsSite(t *testing.T) {
	trail, _ := Parse(origin + ".7 0 a A,B 42")
	for old, want := range map[string]bool{
		"":                       true,
		origin + ".9 0 a A 41":   true,
		origin + ".6 0 a A 42":   true,
		origin + ".7 5 a A,C 42": false,
		origin + ".1 0 a A 43":   false,
		origin + ".1 0 a B 43":   true,
	} {
		if got := trail.Replaces([]wire.Header{{Key: Header, Value: old}}); got != want {
			t.Errorf("that it replaces %q is %v", old, got)
		}
	}
}
