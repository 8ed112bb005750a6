package segment

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"hearsay/internal/core/wire"
)

const stockSeqs = 16

// partOf has some messages. Each was published at its number.
func partOf(seqs []uint64) *Part {
	var runs []Run
	for _, seq := range seqs {
		runs = append(runs, Run{First: seq, Last: seq, Before: int64(seq) - 1, Oldest: int64(seq), Newest: int64(seq)})
	}
	return &Part{Runs: joinRuns(runs), In: new(Extent)}
}

var anySeqs = rapid.SliceOfN(rapid.Uint64Range(1, stockSeqs), 1, 8)

// wantStock compares all that a stock says with the set of its messages.
func wantStock(t *rapid.T, s Stock, has func(seq uint64) bool) {
	for _, r := range s.Runs {
		if has(r.First-1) || has(r.Last+1) || r != (Run{r.First, r.Last, int64(r.First) - 1, int64(r.First), int64(r.Last)}) {
			t.Fatalf("it has the run %+v", r)
		}
	}
	for first := uint64(1); first <= stockSeqs+1; first++ {
		var count uint64
		var absent []uint64
		for last := first; last <= stockSeqs+1; last++ {
			if has(last) {
				count++
			} else {
				absent = append(absent, last)
			}
			var lacks []uint64
			for from, to := range s.Lacks(Run{First: first, Last: last}) {
				for lacks = append(lacks, from); from < to; from++ {
					lacks = append(lacks, from+1)
				}
			}
			if s.Has(last) != has(last) || s.Count(first, last) != count || !slices.Equal(lacks, absent) {
				t.Fatalf("from %d to %d, %v counts %d and lacks %v; want %d and %v", first, last, s.Runs, s.Count(first, last), lacks, count, absent)
			}
		}
	}
	for range s.Lacks(Run{First: 1, Last: stockSeqs + 1}) {
		break // the iterator must stop too
	}
}

func TestAStockIsTheSetOfTheMessagesInItsParts(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var s Stock
		var parts []*Part
		var lastSeqs []uint64
		holder := func(seq uint64) *Part {
			for _, p := range slices.Backward(parts) {
				if (Stock{Runs: p.Runs}).Has(seq) {
					return p
				}
			}
			return nil
		}
		for range rapid.IntRange(1, 6).Draw(t, "changes") {
			seqs := anySeqs.Draw(t, "seqs")
			switch change := rapid.SampledFrom([]string{"add", "add", "grow", "replace", "delete"}).Draw(t, "change"); {
			case change == "add" || len(parts) == 0:
				parts = append(parts, partOf(seqs))
				s = s.Update(parts[len(parts)-1:], nil, math.MinInt64)
			case change == "delete":
				s = s.Update(nil, map[*Extent]bool{parts[0].In: true}, math.MinInt64)
				parts = parts[1:]
				seqs = lastSeqs
			default:
				if change == "grow" {
					seqs = slices.Concat(lastSeqs, seqs)
				}
				former, added := parts[len(parts)-1], []*Part{partOf(seqs)}
				grown, ok := s.Grow([]*Part{former}, added, math.MinInt64)
				_, okForOther := s.Grow(added, added, math.MinInt64)
				if keepsAll := !slices.ContainsFunc(lastSeqs, func(seq uint64) bool { return !slices.Contains(seqs, seq) }); ok != keepsAll || okForOther {
					t.Fatalf("%v grows to %v: %t", lastSeqs, seqs, ok)
				}
				if s = grown; !ok {
					s = s.Update(added, map[*Extent]bool{former.In: true}, math.MinInt64)
				}
				parts[len(parts)-1] = added[0]
			}
			lastSeqs = seqs
		}
		wantStock(t, s, func(seq uint64) bool { return holder(seq) != nil })
		for seq := uint64(1); seq <= stockSeqs; seq++ {
			if part, run := s.find(seq); part != holder(seq) || run.Has(seq) != (part != nil) || run != s.Around(seq) {
				t.Fatalf("message %d is found in %+v, want %+v", seq, part, holder(seq))
			}
		}
	})
}

func TestAStockDropsOnlyRunsThatEndedBeforeItsTime(t *testing.T) {
	part := []*Part{partOf([]uint64{1, 2, 4, 5})}
	all := Stock{}.Update(part, nil, math.MinInt64)
	for since, runs := range map[int64]int{2: 2, 3: 1, 5: 1, 6: 0} {
		grown, _ := all.Grow(part, part, since)
		if got := all.Update(nil, nil, since); len(got.Runs) != runs || len(grown.Runs) != runs {
			t.Errorf("since %d it has %v, or grown %v", since, got.Runs, grown.Runs)
		}
	}
}

func topicBody(topic string) []byte { return wire.AppendHead(nil, &wire.Head{Topic: topic}) }

func mayMatch(b bloom, text string) bool {
	filter, _ := wire.ParseFilter(text)
	hash, selective := prefixHash(filter)
	return !selective || b.mayHave(hash)
}

func TestABlockIsPassedOverOnlyIfNoTopicMatchesAndMostlyThen(t *testing.T) {
	b := newBloom(defaultBlock)
	for _, topics := range []int{1, 30, 500} {
		for i := range topics {
			b.addTopicOf(topicBody(fmt.Sprintf("site %d/door/%d%%", i, i)))
		}
		b.addTopicOf(nil)
		b.addTopicOf([]byte("-plain text"))
		folded := b.take()
		inVain := 0
		for i := range 500 {
			for _, form := range []string{"site %[1]d/door/%[1]d%%", "site %d/door/+", "site %d/+/#", "site %d/#"} {
				switch matches := mayMatch(folded, fmt.Sprintf(form, i)); {
				case i < topics && !matches:
					t.Fatalf("a block with %d topics is passed over for %s", topics, fmt.Sprintf(form, i))
				case matches && i >= topics:
					inVain++
				}
			}
		}
		if inVain > 40 || len(folded) > max(minBloom, 12*topics) || !mayMatch(folded, "+/door") || mayMatch(folded, "plain") {
			t.Errorf("a filter of %d bytes for %d topics is read in vain %d times in 2,000", len(folded), topics, inVain)
		}
	}
	if len(b) != defaultBlock/bloomShare || !allZero(b) {
		t.Errorf("the filter has %d bytes, or is not empty", len(b))
	}
}
