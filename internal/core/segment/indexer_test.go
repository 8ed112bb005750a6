package segment

import (
	"slices"
	"testing"
)

func TestABlockEndsAtItsSizeOrBeforeAGapOfMoreThanItsSize(t *testing.T) {
	for name, c := range map[string]struct{ records, want []block }{
		"one byte is left": {[]block{{1000, 1099}, {1099, 1150}}, []block{{1000, 1150}}},
		"it is full":       {[]block{{1000, 1100}, {1100, 1150}}, []block{{1000, 1100}, {1100, 1150}}},
		"the longest gap":  {[]block{{1000, 1010}, {1110, 1120}}, []block{{1000, 1120}}},
		"a longer gap":     {[]block{{1000, 1010}, {1111, 1120}}, []block{{1000, 1010}, {1111, 1120}}},
	} {
		x := newIndexer(100)
		for i, at := range c.records {
			x.add(savedMessage(uint64(i+1), savedDay), at)
		}
		table := x.extent(new(Segment), 2000, shifted(0)).table
		if !slices.Equal(table.blocks, c.want) || len(table.runs[0]) != len(c.want) {
			t.Errorf("%s: the blocks are %v with the runs %v, want %v with one run each", name, table.blocks, table.runs[0], c.want)
		}
	}
}

func TestMessagesThatArriveNewestFirstFormOneRun(t *testing.T) {
	l := logOfBlocks(t, "a3@3 a2@2 a1@1")
	table, err := l.firstExtent().readTable(l.indexes, false)
	want := []blockRun{{Run: Run{First: 1, Last: 3, Before: nanosAt(1), Oldest: nanosAt(1), Newest: nanosAt(3)}}}
	if err != nil || !slices.Equal(table.runs[0], want) {
		t.Errorf("the runs are %+v, want %+v: %v", table.runs, want, err)
	}
}

func TestABloomFilterShrinksWhileAQuarterOfItsBitsSuffices(t *testing.T) {
	for set, want := range map[int]int{0: minBloom, 16: 8, 17: 16, 64: 32, 65: 64} {
		b := make(bloom, 64)
		for i := range set {
			b[i/8] |= 1 << (i % 8)
		}
		if got := len(b.take()); got != want {
			t.Errorf("%d bits take %d bytes, want %d", set, got, want)
		}
	}
}

func TestAnEscapeThatIsCutShortIsIndexedAsPlainText(t *testing.T) {
	b := newBloom(defaultBlock)
	b.addTopicOf([]byte("@a%4 ~"))
	if !mayMatch(b, "a%4") {
		t.Error("the filter lacks the topic")
	}
}
