package sessions

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/wire"
)

// writesOf returns values in the order of their versions.
func writesOf(random *rand.Rand, publishers, count int) (list []values.Stamp) {
	last := map[wire.Origin]uint64{}
	for version := range uint64(count) {
		origin := wire.Origin(fmt.Sprint("publisher ", random.IntN(publishers)))
		last[origin]++
		list = append(list, values.Stamp{Version: version + 1, Origin: origin, Seq: last[origin]})
	}
	return list
}

// storedWatermarks adds values in any order, and passes the result through a record.
func storedWatermarks(t *testing.T, random *rand.Rand, list []values.Stamp) *Watermarks {
	t.Helper()
	var w Watermarks
	for _, i := range random.Perm(len(list)) {
		w.Add(list[i])
	}
	clone := w.Clone()
	w.Add(values.Stamp{Version: wire.MaxVersion, Origin: "publisher 0", Seq: wire.MaxSeq})
	text := Record{Values: clone}.Encode()
	if len(text) > 1500 {
		t.Errorf("the record has %d bytes", len(text))
	}
	r, err := Decode(text)
	if err != nil {
		t.Fatal(err)
	}
	return r.Values
}

func TestWatermarksCoverWhatWasAddedAndNothingLater(t *testing.T) {
	for seed := range uint64(50) {
		random := rand.New(rand.NewPCG(seed, 0))
		writes := writesOf(random, 1+random.IntN(4*maxWatermarks), 600)
		had := random.IntN(len(writes))
		w := storedWatermarks(t, random, writes[:had])
		for i, s := range writes {
			if w.Covers(s) != (i < had) {
				t.Fatalf("seed %d: after %d values, Covers is %t for number %d", seed, had, w.Covers(s), i)
			}
		}
	}
}

func TestAMergedSessionHasOnlyTheValuesThatBothOfItsPeersHad(t *testing.T) {
	for seed := range uint64(50) {
		random := rand.New(rand.NewPCG(seed, 0))
		publishers := 1 + random.IntN(2*maxWatermarks)
		writes := writesOf(random, publishers, 600)
		a := storedWatermarks(t, random, writes[:random.IntN(len(writes))])
		b := storedWatermarks(t, random, writes[:random.IntN(len(writes))])
		merged := Merge([]*Record{{Since: 1, Values: a}, {Since: 2, Values: b}}, 3).Values
		for _, s := range writes {
			both := a.Covers(s) && b.Covers(s)
			if got := merged.Covers(s); got && !both || got != both && publishers <= maxWatermarks {
				t.Fatalf("seed %d: Covers is %t for %v", seed, got, s)
			}
		}
	}
}

// Data folders have records like these.
func TestStoredWatermarksOpen(t *testing.T) {
	r, err := Decode([]byte(`{"format":1,"values":"BcP83sUOBw"}`))
	if err != nil {
		t.Fatal(err)
	}
	for s, want := range map[values.Stamp]bool{
		{Version: 6, Origin: "a", Seq: 7}: true,
		{Version: 6, Origin: "a", Seq: 8}: false,
		{Version: 5, Origin: "b", Seq: 1}: true,
		{Version: 6, Origin: "b", Seq: 1}: false,
	} {
		if r.Values.Covers(s) != want {
			t.Errorf("Covers is not %t for %v", want, s)
		}
	}
	for _, damaged := range []string{"", "!", "gA", "AQE"} {
		if _, err := Decode([]byte(`{"format":1,"values":"` + damaged + `"}`)); err == nil {
			t.Errorf("%q is accepted", damaged)
		}
	}
}
