package bundle

import (
	"errors"
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/log/position"
	"hearsay/internal/core/wire"
)

const testRetain = time.Hour

// peer is the Log and the Store of a Writer whose bundles have two entries.
type peer struct {
	started, now time.Time
	table        *values.Table
	catalog      Catalog
	writer       *Writer
	publishers   []position.Mark
	unsure       bool
	busy         bool
	sent         uint64
}

func newPeer() *peer {
	p := &peer{started: time.Unix(1e9, 0), table: values.NewTable(1 << 20)}
	p.now = p.started
	p.catalog = NewCatalog(p.table, p.started)
	p.writer = NewWriter(WriterConfig{Name: "office", Retain: testRetain, Size: 2, Catalog: &p.catalog, Log: p, Store: p})
	return p
}

func (p *peer) Publishers(yield func(position.Mark) bool) { slices.Values(p.publishers)(yield) }
func (p *peer) CountPublishers() (int, uint32)            { return len(p.publishers), uint32(len(p.publishers)) }
func (p *peer) LongestRetention() (time.Duration, bool)   { return testRetain, !p.unsure }

func (p *peer) Retains(publisher uint64) bool {
	return p.now.Sub(p.publishers[publisher].Published) <= testRetain
}

func (p *peer) Write(topic string, text []byte) error {
	if p.busy {
		return errors.New("busy")
	}
	version, err := p.table.NextVersion(p.now.Sub(p.started), p.now, &wire.Head{Topic: topic}, len(text))
	if err == nil {
		p.offer(topic, text, version)
	}
	return err
}

func (p *peer) Delete(topic string, version uint64) error {
	p.offer(topic, nil, version+1)
	return nil
}

func (p *peer) offer(topic string, text []byte, version uint64) {
	p.sent++
	now := p.now.Sub(p.started)
	p.table.Offer(now, &values.Arrival{Head: &wire.Head{Topic: topic, Version: version, Hidden: true}, Text: text, Seq: p.sent, Published: now})
}

func (p *peer) meet(count int) {
	for range count {
		p.publishers = append(p.publishers, position.Mark{Publisher: uint64(len(p.publishers)), Seq: 1, Published: p.now})
	}
}

func (p *peer) search() {
	p.writer.Tend(p.now)
	if due := p.writer.Deadline(); !due.IsZero() {
		p.now = due
		p.writer.Tend(p.now)
	}
}

func (p *peer) tend() {
	for p.search(); !p.writer.Deadline().IsZero(); {
		p.search()
	}
}

// levels counts the bundles of each level.
func (p *peer) levels() (counts [maxLevel + 1]int) {
	for _, b := range p.catalog.Dictionary().Bundles() {
		counts[b.Level]++
	}
	return counts
}

func TestAWriterListsAllButTheNewestAtEachLevel(t *testing.T) {
	for publishers, want := range map[int][maxLevel + 1]int{2: {}, 3: {1}, 4: {1}, 7: {3, 1}, 41: {20, 9, 4}} {
		p := newPeer()
		p.meet(publishers)
		if p.tend(); p.levels() != want {
			t.Errorf("%d publishers give the bundles %v, want %v", publishers, p.levels(), want)
		}
	}
}

func TestAPeerSearchesOnlyAfterThoseNearerToTheRoot(t *testing.T) {
	wait := func(hops int) time.Duration {
		p := newPeer()
		p.meet(3)
		p.writer.SetDistance(hops)
		p.writer.Tend(p.now)
		return p.writer.Deadline().Sub(p.now)
	}
	for hops := range 5 {
		if step := wait(hops+1) - wait(hops); step < maxDelay {
			t.Errorf("link %d adds %v, but names alone can differ by %v", hops+1, step, maxDelay)
		}
	}
	if lost := wait(wire.MaxHops); lost > time.Minute {
		t.Errorf("a peer without a path to the root waits %v", lost)
	}
}

func TestAPeerWithFewPublishersNeedsNoTimer(t *testing.T) {
	p := newPeer()
	p.meet(2)
	if p.writer.Tend(p.now); !p.writer.Deadline().IsZero() {
		t.Errorf("it searches at %v", p.writer.Deadline())
	}
}

func TestAPublisherThatSpeaksAgainIsListedAgainOnlyAfterALongSilence(t *testing.T) {
	p := newPeer()
	p.meet(3)
	p.tend()
	for i := range p.publishers {
		p.publishers[i].Seq++
		p.publishers[i].Published = p.now
	}
	p.meet(1)
	if p.tend(); p.levels()[0] != 1 {
		t.Errorf("soon after, there are %d bundles", p.levels()[0])
	}
	p.now = p.now.Add(testRetain/relistShare + time.Second)
	if p.tend(); p.levels()[0] != 2 {
		t.Errorf("after the silence, there are %d bundles", p.levels()[0])
	}
}

func TestAWriterTriesAgainAndWritesABoundedNumberAtATime(t *testing.T) {
	p := newPeer()
	p.meet(10 * maxWrites)
	p.busy = true
	p.search()
	p.busy = false
	if p.search(); p.levels()[0] != maxWrites {
		t.Errorf("the second search leaves %d bundles", p.levels()[0])
	}
}

func TestAPeerThatTakesAllBundlesForOldDeletesOnlyTheOldestAndReusesTheirTopics(t *testing.T) {
	for unsure, deleted := range map[bool]int{false: deletionsPerWrite, true: 0} {
		p := newPeer()
		for range 10 {
			p.meet(2)
			p.tend()
		}
		before, topics := p.catalog.Dictionary().Bundles(), p.table.Len()
		p.now = p.now.Add(100 * testRetain)
		p.unsure = unsure
		p.tend()
		p.meet(3)
		p.tend()
		for i, b := range before {
			if gone := p.catalog.Dictionary().Get(b.ID) == nil; gone != (i < deleted) {
				t.Errorf("unsure %t: bundle %d is gone: %t", unsure, i, gone)
			}
		}
		if grown := p.table.Len() > topics; grown != unsure {
			t.Errorf("unsure %t: the table has grown from %d to %d topics", unsure, topics, p.table.Len())
		}
	}
}

func TestAFullTableRefusesBundlesUntilTheirMessagesHaveExpired(t *testing.T) {
	p := newPeer()
	p.meet(3)
	for i := range values.MaxBundles {
		p.offer(p.writer.topic(i+1), Format(0, []Entry{{0, 1}}), 1)
	}
	p.meet(2)
	if p.tend(); p.writer.Refused == 0 || p.levels()[0] != 1 || p.table.Stats() != (values.Stats{}) {
		t.Errorf("%d searches were refused, there are %d bundles, and the users' values count %+v", p.writer.Refused, p.levels()[0], p.table.Stats())
	}
	p.now = p.now.Add(testRetain + time.Second)
	p.meet(3)
	if p.tend(); p.levels()[0] != 2 {
		t.Errorf("there are %d bundles", p.levels()[0])
	}
}
