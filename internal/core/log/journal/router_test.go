package journal

import (
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"hearsay/internal/core/wire"
)

// twin is a reader with its position.
type twin struct {
	reader   Reader
	position Position
}

func (w *twin) read(g *Log) (got []string) {
	for _, m := range g.Read(&w.reader, nil, math.MaxInt) {
		w.position.Advance(&m)
		got = append(got, fmt.Sprint(m.ID(), m.Topic, string(m.Text), m.Missed, m.Gap))
	}
	w.position.Apply(w.reader.Checkpoint())
	return got
}

func (w *twin) marks() map[uint64]uint64 {
	marks := map[uint64]uint64{}
	for _, m := range w.position.marks {
		marks[m.Publisher] = m.Seq
	}
	return marks
}

// Each routed reader has a twin that walks the log. Both get the same, and end at the same position.
func TestARouterChangesOnlyTheCost(t *testing.T) {
	topics := []string{"", "a", "a/b", "a/c", "a/b/c", "b", "/", "$a/b", "a b"}
	filters := []string{"#", "a", "a/#", "a/+", "+/b", "+/+/c", "b", "$a/#", "+", "a b"}
	jumps := 0
	rapid.Check(t, func(t *rapid.T) {
		g := New(time.Unix(1e9, 0), 1<<20, time.Hour)
		origins := []*Origin{{ID: run("a", 1)}, {ID: run("b", 1)}, {ID: run("c", 1), Own: true}}
		for _, o := range origins {
			g.Meet(o)
		}
		var router Router
		var pairs [][2]*twin
		addPair := func() {
			var chosen []wire.Filter
			for _, text := range rapid.SliceOfN(rapid.SampledFrom(filters), 1, 3).Draw(t, "filters") {
				f, _ := wire.ParseFilter(text)
				chosen = append(chosen, f)
			}
			own := rapid.Bool().Draw(t, "own")
			pair := [2]*twin{{reader: g.Tail(own)}, {reader: g.Tail(own)}}
			for _, w := range pair {
				g.Select(&w.reader, chosen, false)
				w.position = g.Position(&w.reader)
			}
			router.Add(&pair[0].reader)
			pairs = append(pairs, pair)
		}
		addPair()
		for range rapid.IntRange(5, 30).Draw(t, "turns") {
			if len(pairs) == 5 {
				router.Remove(&pairs[0][0].reader)
				pairs = pairs[1:]
			} else if rapid.IntRange(0, 2).Draw(t, "join") == 0 {
				addPair()
			}
			for _, topic := range rapid.SliceOfN(rapid.SampledFrom(topics), 0, 10).Draw(t, "topics") {
				o := rapid.SampledFrom(origins).Draw(t, "origin")
				m := wire.Msg{Hops: 1, Seq: o.Upto + 1, Body: make([]byte, 300)}
				var e Entry
				switch rapid.IntRange(0, 40).Draw(t, "trouble") {
				case 20:
					m.Seq++
				case 21:
					e.Flags = Expired
				}
				if topic != "" {
					m.Body = append(wire.AppendHead(nil, &wire.Head{Topic: topic}), m.Body...)
					o.sealer.Seal(m.Body, m.Seq)
				}
				g.Append(o, e, &m, 0)
			}
			router.Route(&g)
			for _, pair := range pairs {
				if rapid.IntRange(0, 9).Draw(t, "slow") == 5 {
					continue
				}
				if router.inStep(&pair[0].reader) {
					jumps++
				}
				if routed, walked := pair[0].read(&g), pair[1].read(&g); !slices.Equal(routed, walked) {
					t.Fatalf("with %v the routed reader gets %q, and its twin %q", pair[0].reader.selection.filters, routed, walked)
				}
				if routed, walked := fmt.Sprint(pair[0].marks()), fmt.Sprint(pair[1].marks()); routed != walked {
					t.Fatalf("the routed reader is at %s, and its twin at %s", routed, walked)
				}
			}
			router.Done()
		}
		for _, pair := range pairs {
			router.Remove(&pair[0].reader)
		}
		if !router.filters.Empty() {
			t.Fatalf("filters are left: %+v", router.filters)
		}
	})
	if jumps == 0 {
		t.Error("no reader has jumped over a batch")
	}
}
