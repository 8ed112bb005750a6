package sessions

import (
	"bytes"
	"reflect"
	"slices"
	"strings"
	"testing"
)

func seedRecords() [][]byte {
	return [][]byte{
		[]byte(`{"format":1,"client":"c","since":5,"filters":[{"filter":"b","options":1},{"filter":"a"}],"unreleased":[3]}`),
		Record{
			ClientID: "c", Since: 9, Written: 10, Position: "p", Values: &Watermarks{floor: 4},
			Filters:  []Filter{{Text: "a/#", Options: 1, Grant: Grant{Tag: 9, First: 9}}},
			Backlogs: []Backlog{newBacklog("q", []Span{{Text: "a/#", Tag: 9, Until: 3}})},
			InFlight: []Flight{{ID: 1, Message: "m", Topic: "a/b"}},
		}.Encode(),
		Record{Position: strings.Repeat("p", plainBytes)}.Encode(),
	}
}

// A record has sorted filters, and survives a round trip if it fits in a message.
func FuzzDecode(f *testing.F) {
	for _, text := range seedRecords() {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		r, err := Decode(text)
		if err != nil {
			return
		}
		if !slices.IsSortedFunc(r.Filters, byText) {
			t.Fatalf("the filters are not sorted: %+v", r.Filters)
		}
		whole := r.pack()
		if len(whole) > maxBytes {
			return
		}
		if again, err := Decode(r.Encode()); err != nil || !bytes.Equal(again.pack(), whole) {
			t.Fatalf("%+v returns as %+v: %v", r, again, err)
		}
	})
}

// Whatever another peer has written, a session that absorbs it stays bounded, and loses only the filters that were removed.
func FuzzAbsorb(f *testing.F) {
	for _, text := range seedRecords() {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		other, err := Decode(text)
		if err != nil || other.Mirror {
			return
		}
		r := &Record{Since: 7, Written: 8, Filters: []Filter{{Text: "b", Options: 1, Grant: Grant{Tag: 7, First: 7}}}}
		all := slices.Concat(r.Filters, other.Filters)
		r.Absorb(other, 20)
		if len(r.Backlogs) > maxBacklogs || !slices.IsSortedFunc(r.Filters, byText) {
			t.Fatalf("the session has too many backlogs, or unsorted filters: %+v", r)
		}
		for _, filter := range all {
			if _, kept := slices.BinarySearchFunc(r.Filters, filter, byText); !kept && !r.voids(filter.Text, filter.Tag) {
				t.Fatalf("the session has lost %+v: %+v", filter, r)
			}
		}
	})
}

// Watermarks survive a round trip, and do not grow in it.
func FuzzWatermarks(f *testing.F) {
	for _, text := range []string{"AA", "BQEC", "BQECAwQ", "BQE", "gA"} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		var w, again Watermarks
		if w.UnmarshalText(text) != nil {
			return
		}
		written, err := w.MarshalText()
		if err != nil || len(written) > len(text) {
			t.Fatalf("%q is written as %q: %v", text, written, err)
		}
		if err := again.UnmarshalText(written); err != nil || !reflect.DeepEqual(again, w) {
			t.Fatalf("%+v returns as %+v: %v", w, again, err)
		}
	})
}
