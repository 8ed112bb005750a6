package journal

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"hearsay/internal/core/wire"
)

// Readers come, go and read a little, in both lanes. The second lane appears at any time.
func TestBusyReadersAreThoseThatAreNotIdle(t *testing.T) {
	topics := rapid.SampledFrom([]string{"a", "b", "c", "d"})
	sawIdle := false
	rapid.Check(t, func(t *rapid.T) {
		g := New(time.Unix(1e9, 0), 1<<20, time.Hour)
		lane := New(time.Unix(1e9, 0), 1<<20, time.Hour)
		publish := func(log *Log, o *Origin, topic string) {
			if o.Upto == 0 {
				log.Meet(o)
			}
			m := wire.Msg{Hops: 1, Seq: o.Upto + 1, Body: wire.AppendHead(nil, &wire.Head{Topic: topic})}
			o.sealer.Seal(m.Body, m.Seq)
			log.Append(o, Entry{}, &m, 0)
		}
		lasting := &Origin{ID: run("a", 1)}
		transient := &Origin{ID: run("b", 1)}
		var router Router
		var readers []*Reader
		t.Repeat(map[string]func(*rapid.T){
			"add": func(t *rapid.T) {
				r := new(g.Tail(false))
				if rapid.IntRange(0, 4).Draw(t, "filtered") > 0 {
					f, _ := wire.ParseFilter(topics.Draw(t, "filter"))
					g.Select(r, []wire.Filter{f}, false)
				}
				if rapid.Bool().Draw(t, "both lanes") {
					r.Transient()
				}
				router.Add(r)
				readers = append(readers, r)
			},
			"remove": func(*rapid.T) {
				if len(readers) > 4 {
					router.Remove(readers[0])
					readers = readers[1:]
				}
			},
			"add again": func(*rapid.T) {
				if len(readers) > 0 {
					router.Remove(readers[0])
					router.Add(readers[0])
				}
			},
			"publish": func(t *rapid.T) { publish(&g, lasting, topics.Draw(t, "topic")) },
			"publish transient": func(t *rapid.T) {
				if g.lane == nil {
					g.Attach(&lane)
				}
				publish(&lane, transient, topics.Draw(t, "topic"))
			},
			"read between turns": func(t *rapid.T) {
				for _, r := range readers {
					g.Read(r, nil, rapid.IntRange(0, 3).Draw(t, "most"))
				}
			},
			"": func(t *rapid.T) {
				if router.Spares(&g) {
					router.Extend(&g)
				} else {
					router.Route(&g)
				}
				defer router.Done()
				want := slices.DeleteFunc(slices.Clone(readers), func(r *Reader) bool { return router.Idle(&g, r) })
				busy := router.Busy(&g)
				if len(busy) != len(want) || slices.ContainsFunc(want, func(r *Reader) bool { return !slices.Contains(busy, r) }) {
					t.Fatalf("%d readers are listed as busy, and they are not the %d that are not idle", len(busy), len(want))
				}
				sawIdle = sawIdle || len(want) < len(readers)
				for _, r := range busy {
					g.Read(r, nil, rapid.SampledFrom([]int{100, 100, 1}).Draw(t, "most"))
				}
			},
		})
	})
	if !sawIdle {
		t.Error("no reader was idle")
	}
}
