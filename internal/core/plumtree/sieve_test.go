package plumtree

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

// fixedReaders is a set of readers whose filters a test changes.
type fixedReaders []string

func (r *fixedReaders) Changes() uint64                 { return uint64(len(*r)) }
func (r *fixedReaders) Filters(yield func(string) bool) { slices.Values(*r)(yield) }

// sievePair is a publisher and its only neighbor, which has a narrow line. Frames wait until they are carried.
type sievePair struct {
	t           *testing.T
	now         time.Time
	cam, panel  *Tree
	wanted      fixedReaders
	down, up    []byte
	bytesToLine int
}

func newSievePair(t *testing.T, wanted ...string) *sievePair {
	p := &sievePair{t: t, now: time.Unix(1e9, 0), wanted: wanted}
	for i, tree := range []**Tree{&p.cam, &p.panel} {
		cfg := Config{Self: letter(byte('a' + i)), Name: "peer", Started: p.now, Retain: 30 * time.Second, RetainBytes: 1 << 20}
		*tree = NewTransient(cfg, rand.New(rand.NewPCG(1, 2)))
		(*tree).LinkUp(p.now, 1, 0)
		(*tree).CanSieve(1)
	}
	p.panel.Follow(p.now, 1)
	p.panel.Sieve([]Readers{&p.wanted})
	p.cam.SetLine(1, Line{Narrow: true})
	p.run(100 * time.Millisecond)
	p.publish("first", 1)
	p.run(100 * time.Millisecond)
	if !p.panel.Sieved() {
		t.Fatal("the sieve has not started")
	}
	return p
}

func (p *sievePair) publish(topic string, size int) {
	body := append(wire.AppendHead(nil, &wire.Head{Topic: topic}), make([]byte, size)...)
	sealer := wire.NewSealer(p.cam.Self())
	sealer.Seal(body, p.cam.Next())
	if err := p.cam.Publish(p.now, body, wire.Context{}); err != nil {
		p.t.Fatal(err)
	}
}

func (p *sievePair) send(from *Tree, frames *[]byte) {
	from.Advance(p.now)
	for _, s := range from.Effects().Sends {
		*frames = append(*frames, s.Frames...)
	}
}

func (p *sievePair) carry(frames *[]byte, to *Tree) {
	for b := *frames; len(b) > 0; {
		var f wire.Frame
		n, err := wire.Decode(b, &f)
		if err != nil || to.Receive(p.now, 1, &f, p.now) != "" {
			p.t.Fatalf("a peer has sent %q: %v", b, err)
		}
		b = b[n:]
	}
	*frames = nil
}

func (p *sievePair) run(d time.Duration) {
	for end := p.now.Add(d); p.now.Before(end); p.now = p.now.Add(time.Millisecond) {
		p.send(p.cam, &p.down)
		p.bytesToLine += len(p.down)
		p.carry(&p.down, p.panel)
		p.send(p.panel, &p.up)
		p.carry(&p.up, p.cam)
	}
}

// wantTopics runs a schedule, and wants that a reader of all topics at the panel gets exactly the given ones, and misses none.
func (p *sievePair) wantTopics(schedule func(), want ...string) {
	p.t.Helper()
	reader := p.panel.Log().Tail(false)
	schedule()
	p.run(time.Second)
	var got []string
	for _, m := range p.panel.Log().Read(&reader, nil, 1000) {
		got = append(got, m.Topic)
	}
	if !slices.Equal(got, want) || reader.Missed() > 0 {
		p.t.Errorf("the panel has got %q and missed %d, want %q", got, reader.Missed(), want)
	}
}

func TestASieveLetsOnlyMatchesAndThePeersOwnTopicsThrough(t *testing.T) {
	p := newSievePair(t, "alarm/+", "$hearsay/reply/mine")
	p.wantTopics(func() {
		for _, topic := range []string{"cam/1", "alarm/door", "cam/1", "cam/2", "$hearsay/here", "$hearsay/reply/theirs", "$hearsay/reply/mine", "cam/1"} {
			p.publish(topic, 1)
		}
		p.publish("cam/1", 50<<10)
	}, "alarm/door", "$hearsay/here", "$hearsay/reply/mine")
	if p.bytesToLine > 2<<10 {
		t.Errorf("%d bytes have crossed the line", p.bytesToLine)
	}
}

func TestAStubThatCrossesANewFilterIsRefused(t *testing.T) {
	p := newSievePair(t, "alarm")
	p.wantTopics(func() {
		p.wanted = append(p.wanted, "news")
		p.publish("news", 1)
		p.publish("alarm", 1)
	}, "news", "alarm")
}

func TestANewFilterAppliesToMessagesThatHaveNoStubYet(t *testing.T) {
	p := newSievePair(t, "alarm")
	p.wantTopics(func() {
		p.wanted = append(p.wanted, "news")
		p.publish("news", 1)
	}, "news")
}

func TestAStoppingPublisherDoesNotCountANeighborWithStubsWhileItHasAnother(t *testing.T) {
	p := newSievePair(t, "alarm")
	p.cam.LinkUp(p.now, 2, time.Hour)
	p.publish("cam/1", 1)
	p.cam.Leaving(p.now)
	answer := func() uint64 {
		p.send(p.cam, new([]byte))
		p.cam.Asked(1)
		p.cam.Answered(1, true)
		return p.cam.Unheard()
	}
	if answer() == 0 {
		t.Error("the panel's answer counts, although it cannot pass the message on")
	}
	p.cam.LinkDown(p.now, 2)
	if answer() > 0 {
		t.Error("the panel's answer does not count, although no other peer needs the message")
	}
}

func TestAWindowOpensOnAFastLine(t *testing.T) {
	p := newSievePair(t, "cam/#")
	for range 400 {
		p.publish("cam/1", 2<<10)
	}
	p.run(time.Millisecond)
	if p.bytesToLine > minWindow+4<<10 {
		t.Errorf("%d bytes were sent before the first tock", p.bytesToLine)
	}
	p.run(20 * time.Millisecond)
	if got := p.panel.Stats().Delivered; got != 401 {
		t.Errorf("after 20 round trips, %d of 401 messages have arrived", got)
	}
}

func TestAQuietTopicSurvivesAnOverloadAfterTheWindowHasShrunk(t *testing.T) {
	w := windowLink{on: true, size: 8 * minWindow}
	for w.fits() {
		w.onSent(2 << 10)
	}
	w.size = 0
	var s servedLink
	admit := func(topic string, size int) bool {
		admitted := s.admit(topic, size, &w, 0)
		if admitted {
			w.onSent(size)
		}
		return admitted
	}
	readings := 0
	for range 100 {
		if admit("cam/1", 2<<10) {
			readings++
		}
		if !admit("alarm", 20) {
			t.Fatal("an alarm is dropped")
		}
	}
	if readings > quietBytes>>11 {
		t.Errorf("%d readings exceed the window", readings)
	}
}
