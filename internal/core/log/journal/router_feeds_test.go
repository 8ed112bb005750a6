package journal

import (
	"maps"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"hearsay/internal/core/wire"
)

// routedFeed is a feed that reads only when its router says so, and a twin that walks the log in each turn.
type routedFeed struct {
	routed, walker twin
	got, want      []string
}

type feedsModel struct {
	*peer
	router Router
	feeds  []*routedFeed
}

var anyFeedFilters = rapid.SliceOfN(rapid.SampledFrom([]string{"a", "b", "c", "+"}), 0, 2)

func (m *feedsModel) add(t *rapid.T) {
	m.turn(t, true)
	f := new(routedFeed)
	filters, own := filtersOf(anyFeedFilters.Draw(t, "filters")...), rapid.Bool().Draw(t, "own")
	for _, w := range []*twin{&f.routed, &f.walker} {
		w.reader = m.Tail(own)
		w.reader.Refilter(filters, nil)
		w.reader.Transient()
		w.position = m.Position(&w.reader)
	}
	m.router.Add(&f.routed.reader)
	m.feeds = append(m.feeds, f)
	m.turn(t, true)
}

func (m *feedsModel) refilter(t *rapid.T) {
	m.turn(t, true)
	f := m.feeds[rapid.IntRange(0, len(m.feeds)-1).Draw(t, "feed")]
	add, remove := filtersOf(anyFeedFilters.Draw(t, "add")...), filtersOf(anyFeedFilters.Draw(t, "remove")...)
	f.routed.reader.Refilter(add, remove)
	f.walker.reader.Refilter(add, remove)
}

func (m *feedsModel) publish(t *rapid.T) {
	for range rapid.IntRange(1, 4).Draw(t, "messages") {
		id := rapid.SampledFrom([]wire.Origin{anna, ben, self, flash}).Draw(t, "publisher")
		m.send(id, wire.Head{Topic: rapid.SampledFrom([]string{"a", "b", "c", "x/y", ""}).Draw(t, "topic")}, "text")
	}
}

// turn has all readers read, or only the busy ones.
func (m *feedsModel) turn(t *rapid.T, all bool) {
	m.router.Extend(&m.Log)
	all = all || !m.router.Spares(&m.Log)
	busy := slices.Clone(m.router.Busy(&m.Log))
	for _, f := range m.feeds {
		f.want = append(f.want, f.walker.read(&m.Log)...)
		if all || slices.Contains(busy, &f.routed.reader) {
			f.got = append(f.got, f.routed.read(&m.Log)...)
		}
		if !slices.Equal(f.got, f.want) || all && !maps.Equal(f.routed.marks(), f.walker.marks()) {
			t.Fatalf("a feed gets %q and is at %v, want %q and %v", f.got, f.routed.marks(), f.want, f.walker.marks())
		}
	}
	if all {
		m.router.Route(&m.Log)
	}
	m.router.Done()
}

func TestFeedsThatAreSparedWhileTheyAreIdleGetAllInTime(t *testing.T) {
	test := t
	rapid.Check(t, func(t *rapid.T) {
		m := &feedsModel{peer: firstPeer(test)}
		m.add(t)
		t.Repeat(map[string]func(*rapid.T){
			"add": m.add, "refilter": m.refilter, "publish": m.publish, "more": m.publish,
			"turn": func(t *rapid.T) { m.turn(t, false) },
			"read between turns": func(t *rapid.T) {
				m.publish(t)
				f := m.feeds[0]
				f.want = append(f.want, f.walker.read(&m.Log)...)
				f.got = append(f.got, f.routed.read(&m.Log)...)
			},
		})
		m.turn(t, true)
		for _, f := range m.feeds {
			m.router.Remove(&f.routed.reader)
		}
		if lane := m.router.lane; !m.router.filters.Empty() || len(m.router.readers) > 0 || lane != nil && (!lane.filters.Empty() || len(lane.readers) > 0) {
			t.Fatalf("readers are left: %+v", m.router)
		}
	})
}

func TestABatchGoesOnOnlyWhileIdleReadersCanJumpOverIt(t *testing.T) {
	many := func(id wire.Origin, count, size int) func(*peer) {
		return func(p *peer) {
			for range count {
				p.send(id, wire.Head{Topic: "other"}, strings.Repeat(".", size))
			}
		}
	}
	for name, c := range map[string]struct {
		then   func(*peer)
		spares bool
	}{
		"nothing comes":                {func(*peer) {}, true},
		"a new publisher":              {many(ben, 3, 0), true},
		"own messages":                 {many(self, 3, 0), true},
		"transient messages":           {many(flash, 3, 0), true},
		"several chunks":               {many(anna, 100, 1000), true},
		"a burst":                      {many(anna, 2*maxMatches, 0), true},
		"an eighth of the log":         {many(anna, 140, 60_000), false},
		"an eighth of the lane":        {many(flash, 3, 60_000), false},
		"a hole":                       {func(p *peer) { p.loseOne(nil) }, false},
		"an eviction":                  {func(p *peer) { p.Expire(p.clock.now() + 1) }, false},
		"its publisher is forgotten":   {func(p *peer) { p.Forget(p.OriginOf(Publisher(anna))) }, false},
		"a new publisher is forgotten": {func(p *peer) { many(ben, 1, 0)(p); p.Forget(p.OriginOf(Publisher(ben))) }, false},
	} {
		p := firstPeer(t)
		many(flash, 1, 0)(p)
		var router Router
		readers := []*cursor{{at: p, reader: p.Tail(false)}, {at: p, reader: p.Tail(true)}}
		for _, r := range readers {
			r.narrow(false, "mine").reader.Transient()
			router.Add(&r.reader)
			r.want("")
		}
		router.Route(&p.Log)
		router.Route(&p.Log)
		many(anna, 1, 0)(p)
		router.Extend(&p.Log)
		c.then(p)
		router.Extend(&p.Log)
		if router.Spares(&p.Log) != c.spares || len(router.Busy(&p.Log)) > 0 {
			t.Errorf("%s: it spares them: %t, and %d are busy", name, !c.spares, len(router.Busy(&p.Log)))
		}
		if r := &readers[0].reader; c.spares && (!router.inStep(r) || len(p.Read(r, nil, math.MaxInt)) > 0 || router.inStep(r)) {
			t.Errorf("%s: a reader does not jump over the batch once", name)
		}
	}
}

func TestAnIdleReaderWithAnEndDoesNotJumpBeyondIt(t *testing.T) {
	p := firstPeer(t)
	var router Router
	bounded, other := p.tail().narrow(false, "mine"), p.tail().narrow(false, "mine")
	p.Until(&bounded.reader, time.Time{})
	router.Add(&bounded.reader)
	router.Add(&other.reader)
	router.Route(&p.Log)
	p.wait(time.Second)
	p.send(anna, wire.Head{Topic: "mine"}, "later")
	router.Route(&p.Log)
	bounded.want("")
	other.want("later")
}
