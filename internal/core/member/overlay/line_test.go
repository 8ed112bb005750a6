package overlay

import (
	"maps"
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

// pinged is a peer whose neighbors behave in a set way in each second. Its effects are not put in words.
type pinged struct {
	*talk
	links     []wire.Conn
	hops      map[wire.Conn]int // of the last beacon that went out on each link
	congested int               // how often it has said so
}

// neighbor is how a far side behaves: it answers a ping after rtt, or never if that is zero, and brings some bytes.
type neighbor struct {
	rtt    time.Duration
	silent bool
	brings bool // we measure that it brings them over a narrow line
	takes  bool // it has measured that ours come over one
}

var (
	quick    = neighbor{rtt: time.Millisecond}
	slowed   = neighbor{rtt: 9 * time.Millisecond}
	inbound  = neighbor{brings: true}
	outbound = neighbor{takes: true}
	busy     = neighbor{}
)

// newPinged is a root with three links, whose round trips are known.
func newPinged(t *testing.T) *pinged {
	p := &pinged{talk: newTalk(t, slots(2, 4)), hops: map[wire.Conn]int{}}
	p.links = []wire.Conn{p.serves('n'), p.serves('o'), p.serves('p')}
	p.seconds(3, quick, quick, quick)
	return p
}

func (p *pinged) listen() {
	for _, e := range p.o.Effects() {
		var f wire.Frame
		if e.Action == Congested {
			p.congested++
		} else if n, _ := wire.Decode(e.Frame, &f); n > 0 && f.Verb == wire.VerbRoot {
			p.hops[e.Conn] = f.Control.(*wire.Root).Hops
		}
	}
}

func (p *pinged) receive(conn wire.Conn, frame []byte) {
	var f wire.Frame
	if _, err := wire.Decode(frame, &f); err != nil {
		p.t.Fatal(err)
	}
	p.o.Receive(p.now, conn, &f)
	p.listen()
}

func (p *pinged) beacon(conn wire.Conn, seq uint64, hops int) {
	p.receive(conn, wire.AppendRoot(nil, wire.Root{ID: id('a'), Seq: seq, Hops: hops}))
}

func (p *pinged) seconds(count int, neighbors ...neighbor) {
	for range count * 1000 {
		p.now = p.now.Add(time.Millisecond)
		p.o.Advance(p.now)
		p.listen()
		for i, n := range neighbors {
			c := p.o.conn(p.links[i])
			if c == nil || n.silent {
				continue
			}
			p.o.Alive(p.now, c.id)
			p.o.NeighborIsNarrow(c.id, n.takes)
			if n.brings {
				p.o.Narrow(p.now)
			}
			if n.rtt > 0 && !c.pinged.IsZero() && p.now.Sub(c.pinged) >= n.rtt {
				p.receive(c.id, wire.AppendPong(nil, wire.Pong{Nonce: c.nonce}))
			}
		}
	}
}

func (p *pinged) wantHops(why string, want ...int) {
	p.t.Helper()
	var got []int
	for _, conn := range slices.Sorted(maps.Keys(p.hops)) {
		got = append(got, p.hops[conn])
	}
	if !slices.Equal(got, want) {
		p.t.Errorf("%s: its beacons say %v hops, want %v", why, got, want)
	}
}

func TestOnlyAPeerWhoseOwnLineIsFullBecomesALeaf(t *testing.T) {
	for _, c := range []struct {
		name      string
		neighbors []neighbor
		hops      []int
	}{
		{"its downlink is full", []neighbor{slowed, inbound, slowed}, []int{0, leafHops, leafHops}},
		{"its uplink is full", []neighbor{outbound, outbound, slowed}, []int{0, leafHops, leafHops}},
		{"a publisher's uplink is full", []neighbor{slowed, inbound, quick}, []int{0, 0, 0}},
		{"it is busy, and one child is slow", []neighbor{slowed, outbound, slowed}, []int{0, 0, 0}},
		{"every ping is late, and nothing is measured", []neighbor{busy, busy, busy}, []int{0, 0, 0}},
		{"two neighbors have frozen", []neighbor{{silent: true}, {silent: true}, slowed}, []int{0, 0, 0}},
	} {
		p := newPinged(t)
		p.seconds(2, c.neighbors...)
		p.wantHops(c.name, c.hops...)
		if leaf := slices.Max(c.hops) > 0; leaf != (p.congested > 0) {
			t.Errorf("%s: it has said Congested %d times", c.name, p.congested)
		}
	}
}

func TestALeafReturnsToTheTreeWhenItsLineHasLongBeenFree(t *testing.T) {
	p := newPinged(t)
	p.seconds(3, slowed, inbound, slowed)
	p.congested = 0
	p.seconds(5, slowed, neighbor{rtt: slowed.rtt, brings: true}, slowed)
	if p.congested != 5 {
		t.Errorf("a line that is busy without a backlog counts as congested in %d of 5 seconds", p.congested)
	}
	p.seconds(2, quick, quick, quick)
	p.congested = 0
	p.seconds(int(leafFor/time.Second)-15, quick, quick, quick)
	p.wantHops("the next burst may come soon", 0, leafHops, leafHops)
	p.seconds(15, quick, quick, quick)
	p.wantHops("none has come", 0, 0, 0)
	if p.congested > 0 {
		t.Error("a free line counts as congested")
	}
}

func TestALeafShedsBacklogsExceptOnItsParentLink(t *testing.T) {
	p := newPinged(t)
	wantLinks := func(why string, want int) {
		t.Helper()
		p.o.Shed(p.now)
		if got := p.o.degree(); got != want || p.o.conn(p.links[0]) == nil {
			t.Fatalf("%s: it has %d links, want %d, with that to its parent", why, got, want)
		}
	}
	p.seconds(3, inbound, busy, quick)
	wantLinks("the line is not ours", 3)
	p.seconds(2, inbound, busy, slowed)
	wantLinks("it is", 2)
	p.seconds(3, inbound, busy, busy)
	wantLinks("it has just shed one", 2)
}

func TestAParentIsKeptWhileItsBeaconsAreQueued(t *testing.T) {
	for parent, want := range map[neighbor]int{inbound: 0, quick: 1} {
		p := newPinged(t)
		p.beacon(p.links[0], 1, 0)
		for seq := range uint64(10) {
			p.seconds(2, parent, quick, quick)
			p.beacon(p.links[1], seq+2, 1)
		}
		if p.o.root.way != p.links[want] {
			t.Errorf("beside %+v its parent link is %d, want %d", parent, p.o.root.way, p.links[want])
		}
	}
}

func TestABeaconGoesBackToANeighborThatIsFartherFromTheRoot(t *testing.T) {
	p := newPinged(t)
	p.beacon(p.links[0], 1, 0)
	clear(p.hops)
	p.beacon(p.links[1], 2, leafHops+1)
	p.wantHops("it must learn of the shorter path", 1, 1, 1)
	clear(p.hops)
	p.beacon(p.links[1], 3, 1)
	p.wantHops("it is as near as we are", 1, 1)
}
