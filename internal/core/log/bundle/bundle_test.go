package bundle

import (
	"slices"
	"testing"

	"hearsay/internal/core/log/position"
)

// Positions cite these IDs for weeks and across upgrades, so neither the text nor its hash may ever change.
func TestTheTextAndTheIDOfABundleAreFixed(t *testing.T) {
	for _, c := range []struct {
		text    string
		id      uint64
		level   int
		entries []Entry
	}{
		{"0 9f86d081884c7d65:1 a:24", 0x2bc0880c0752cb3b, 0, []Entry{{0x9f86d081884c7d65, 1}, {10, 24}}},
		{"2 fd61a03af4f77d87", 0xd0fff94df3218c23, 2, []Entry{{0xfd61a03af4f77d87, position.CitationSeq}}},
	} {
		b := Parse([]byte(c.text))
		if b == nil || b.ID != c.id || b.Level != c.level || !slices.Equal(b.Entries, c.entries) || string(Format(c.level, c.entries)) != c.text {
			t.Errorf("%q is %+v", c.text, b)
		}
	}
}

func TestOtherTextsAreNoBundles(t *testing.T) {
	for _, text := range []string{"", "0", "0 ", "3 a", "-1 a:1", "0 a", "0 a:0", "0 a:9223372036854775806", "0 g:1", "1 a:1", "{}"} {
		if b := Parse([]byte(text)); b != nil {
			t.Errorf("%q is %+v", text, b)
		}
	}
}

func bundleOf(level int, entries ...Entry) *Bundle { return Parse(Format(level, entries)) }

func citation(b *Bundle) Entry { return Entry{b.ID, position.CitationSeq} }

func TestACitationLeadsThroughAllLevelsButNeverAcrossOne(t *testing.T) {
	first, again := bundleOf(0, Entry{1, 5}, Entry{2, 1}), bundleOf(0, Entry{1, 9})
	middle := bundleOf(1, citation(first))
	top, skipping := bundleOf(2, citation(middle)), bundleOf(2, citation(again))
	d := NewDictionary([]*Bundle{top, skipping, again, first, middle, first})
	for _, c := range []struct {
		cited []*Bundle
		want  uint64
	}{{nil, 0}, {[]*Bundle{top}, 5}, {[]*Bundle{top, again}, 9}, {[]*Bundle{skipping}, 0}} {
		cites := func(id uint64) bool { return slices.ContainsFunc(c.cited, func(b *Bundle) bool { return b.ID == id }) }
		if got, id := d.Highest(1, cites); got != c.want || got > 0 && !cites(id) {
			t.Errorf("%d citations stand for number %d, want %d", len(c.cited), got, c.want)
		}
	}
	is := func(wanted uint64) func(uint64) bool {
		return func(publisher uint64) bool { return publisher == wanted }
	}
	if len(d.Bundles()) != 5 || !d.HasAny(top.ID, is(2)) || d.HasAny(top.ID, is(3)) || d.HasAny(skipping.ID, is(1)) {
		t.Errorf("the dictionary has %d bundles, or leads to the wrong publishers", len(d.Bundles()))
	}
	marks := []position.Mark{{Publisher: 7, Seq: 1}, {Publisher: top.ID, Seq: position.CitationSeq}}
	if d.Lacks(marks) || !NewDictionary([]*Bundle{top, middle}).Lacks(marks) || !NewDictionary(nil).Lacks(marks) || NewDictionary(nil).Lacks(marks[:1]) {
		t.Error("a dictionary is wrong about what it lacks")
	}
}
