package values

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"hearsay/internal/core/wire"
)

func filtersOf(t *testing.T, texts ...string) (filters []wire.Filter) {
	for _, text := range texts {
		f, err := wire.ParseFilter(text)
		if err != nil {
			t.Fatal(err)
		}
		filters = append(filters, f)
	}
	return filters
}

func matching(list []*Value, filters []wire.Filter) []*Value {
	return slices.DeleteFunc(slices.Clone(list), func(v *Value) bool {
		return !slices.ContainsFunc(filters, func(f wire.Filter) bool { return f.Match(v.Topic) })
	})
}

// Topics come and go, and return after their deletion is forgotten.
func TestCandidatesHaveWhatAScanFinds(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	forms := []string{"%d", "%d/", "%d/a", "%d/a/b", "%d-/a", "/%d", "$%d/a"}
	wildcards := []string{"%d", "%d/#", "%d/+", "%d/+/b", "%d/a/#", "+/%d", "/%d/#", "$%d/+"}
	table := NewTable(64 << 20)
	table.maxDeletions = 20
	narrowed := 0
	for version := uint64(1); version <= 20_000; version++ {
		topic := fmt.Sprintf(forms[rng.IntN(len(forms))], rng.IntN(100)+int(version/100))
		table.Offer(0, write(topic, version, []string{"", "on"}[rng.IntN(2)]))
		if version%10 != 0 || version/2000%3 == 1 { // The index also goes unused for long.
			continue
		}
		var texts []string
		for range 1 + rng.IntN(3) {
			texts = append(texts, fmt.Sprintf(wildcards[rng.IntN(len(wildcards))], rng.IntN(100)+int(version/100)))
		}
		filters := filtersOf(t, append(texts, texts[0])...)
		revision := rng.Uint64N(table.Revision())
		all, candidates := table.Since(revision), table.Candidates(revision, filters, math.MaxInt)
		if got, want := matching(candidates, filters), matching(all, filters); !slices.Equal(got, want) {
			t.Fatalf("at version %d, %q finds %d values, and a scan %d", version, texts, len(got), len(want))
		}
		if len(candidates) < len(all) {
			narrowed++
		}
		if topics := table.Topics(""); len(slices.Compact(slices.Sorted(slices.Values(topics)))) != len(topics) || !slices.IsSorted(topics) {
			t.Fatalf("at version %d, the topics repeat or are out of order", version)
		}
	}
	if narrowed < 300 {
		t.Errorf("only %d searches used the index", narrowed)
	}
}

func TestANarrowFilterVisitsOnlyItsTopics(t *testing.T) {
	table := tableOf()
	for i := range uint64(5000) {
		table.Offer(0, write(fmt.Sprintf("state/%d/door", i), i+1, "open"))
	}
	for _, text := range []string{"state/7/#", "state/7/+", "state/7/door"} {
		if got := table.Candidates(0, filtersOf(t, text), math.MaxInt); len(got) != 1 {
			t.Errorf("%s has %d candidates", text, len(got))
		}
	}
}

func TestAnUnusedIndexStaysBounded(t *testing.T) {
	table := tableOf(write("a", 1, "on"))
	table.maxDeletions = 20
	table.Topics("")
	for i := range uint64(5000) {
		table.Offer(0, write(fmt.Sprint(i), 2*i+2, "on"))
		table.Offer(0, write(fmt.Sprint(i), 2*i+3, ""))
	}
	if held := len(table.index.sorted) + len(table.index.added); held > 500 {
		t.Errorf("the index has %d topics, and the table %d", held, table.Len())
	}
}
