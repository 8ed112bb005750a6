package segment

import (
	"testing"

	"pgregory.net/rapid"
)

func TestAgesTakeNoMessageForYoungerAndFewForOlder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		const heaviest = 9
		var tally ageTally
		var messages []dated
		var total int64
		for _, at := range rapid.SliceOfNDistinct(rapid.Int64Range(1, 200), 1, 100, rapid.ID).Draw(t, "times") {
			m := dated{at, rapid.Int64Range(1, heaviest).Draw(t, "weight")}
			messages = append(messages, m)
			total += m.weight
			tally.add(m.at, m.weight)
		}
		tally.markSynced()
		tally.add(messages[len(messages)-1].at, 1000) // it never reaches the disk
		var segment Segment
		tally.finish(&segment)
		since := func(parts []dated, at int64) (weight int64) {
			for _, part := range parts {
				if part.at >= at {
					weight += part.weight
				}
			}
			return weight
		}
		for _, m := range append(messages, dated{}) {
			got, want := since(segment.ages[:], m.at), since(messages, m.at)
			if got > want || want-got > total/quantiles+heaviest || m.at == 0 && got != total {
				t.Fatalf("%d bytes seem to be published since %d, want %d", got, m.at, want)
			}
		}
	})
}
