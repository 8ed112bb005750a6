package plumtree

import (
	"testing"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/wire"

	"pgregory.net/rapid"
)

// consumer reads at one peer after the other, and takes nothing along but its position.
type consumer struct {
	net    *network
	at     *peer
	reader journal.Reader
	read   *journal.Position // nil until it has moved
	began  time.Time
	first  map[wire.Origin]uint64 // that it got,
	got    map[wire.Origin]uint64 // and the last
	missed uint64
}

func (n *network) consume(p *peer) *consumer {
	return &consumer{net: n, at: p, reader: p.tree.log.Tail(true), began: n.now, first: map[wire.Origin]uint64{}, got: map[wire.Origin]uint64{}}
}

// goOn has the consumer go on at a peer, from the text of its position.
func (c *consumer) goOn(at *peer) {
	n := c.net
	if c.read == nil {
		p := c.at.tree.log.Position(&c.reader)
		c.read = &p
	}
	c.read.Made = n.now
	p, err := journal.ParsePosition(c.read.String())
	if err != nil {
		n.t.Fatalf("%v", err)
	}
	c.at, c.read, c.reader = at, &p, at.tree.log.Resume(n.now, &p, true)
	at.perform()
}

// take reads some of what there is, and checks that it comes once and in order.
func (c *consumer) take() (some bool) {
	for _, m := range c.at.tree.log.Read(&c.reader, nil, 1+c.net.rng.IntN(100)) {
		some = true
		if last := c.got[m.Origin]; m.Seq <= last || last > 0 && m.Seq != last+1 {
			c.net.t.Fatalf("the consumer at %s got %d of %s after %d", c.at.name, m.Seq, m.Origin, last)
		}
		if c.got[m.Origin] = m.Seq; c.first[m.Origin] == 0 {
			c.first[m.Origin] = m.Seq
		}
		c.missed += m.Missed
		if c.read != nil {
			c.read.Read(m.Origin, m.Seq, m.Published)
		}
	}
	return some
}

// A consumer that goes from peer to peer gets all that was published since it began, once and in order, whatever
// happens to the peers.
func TestConsumerMoves(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		n := newNetwork(r, rapid.Uint64().Draw(r, "seed"))
		n.delay = func() time.Duration {
			return time.Duration(n.rng.Int64N(int64(5 * time.Millisecond)))
		}
		for range rapid.IntRange(2, 5).Draw(r, "peers") {
			n.start()
		}
		n.random(2)
		n.run(time.Duration(n.rng.Int64N(int64(10 * time.Millisecond))))
		c := n.consume(n.peers[0])
		n.stepped = func() { c.take() }
		for range rapid.IntRange(1, 40).Draw(r, "steps") {
			switch rapid.IntRange(0, 3).Draw(r, "what") {
			case 0:
				n.fault(rapid.IntRange(0, len(faults)-1).Draw(r, "fault"))
			case 1:
				n.live()[n.rng.IntN(len(n.live()))].say(1 + n.rng.IntN(50))
			case 2:
				n.run(time.Duration(n.rng.Int64N(int64(50 * time.Millisecond))))
			case 3:
				c.away()
			}
			if c.at.dead {
				c.goOn(n.live()[n.rng.IntN(len(n.live()))])
			}
		}
		n.mend()
		n.run(30 * time.Second)
		for c.take() {
		}
		for _, o := range n.peers {
			lost := n.lost(o, c.at, c.began)
			for id, at := range o.when {
				origin, seq, _ := wire.ParseMessageID(id)
				if origin == o.origin && at.After(c.began) && seq < lost && (c.first[o.origin] > seq || c.got[o.origin] < seq) {
					n.t.Fatalf("the consumer at %s lacks %d of %s, which was published after %v; it has %d to %d\n%s", c.at.name, seq, o.name, at.Sub(c.began), c.first[o.origin], c.got[o.origin], n.table(o))
				}
			}
		}
		if c.missed > 0 {
			n.t.Fatalf("the consumer is told that it missed %d messages", c.missed)
		}
	})
}

// away has the consumer stop for a while, and go on at another peer. If that is a new one, it has links before the
// consumer comes, or gets them afterwards.
func (c *consumer) away() {
	n := c.net
	n.stepped = func() {}
	live := n.live()
	for range 3 {
		live[n.rng.IntN(len(live))].say(n.rng.IntN(60))
		n.run(time.Duration(n.rng.Int64N(int64(time.Second))))
	}
	to, late := live[n.rng.IntN(len(live))], n.rng.IntN(2) == 0
	if n.rng.IntN(2) == 0 && len(n.peers) < 14 {
		to = n.start()
		if late {
			c.goOn(to)
		}
		n.join(to, live[0])
		if q := live[n.rng.IntN(len(live))]; !n.linked(to, q) {
			n.join(to, q)
		}
		n.run(time.Duration(n.rng.Int64N(int64(10 * time.Millisecond))))
	}
	if c.at != to || !late {
		c.goOn(to)
	}
	n.stepped = func() { c.take() }
}

// A reader that was owed everything still is when it goes on.
func TestResumeWithHistory(t *testing.T) {
	c := newTalk(t, 1, func(c *Config) { c.History = true })
	c.msg(1, 'a', 1, 2*time.Minute)
	p := c.tree.log.Position(&c.reader)
	q, err := journal.ParsePosition(p.String())
	if err != nil {
		t.Fatal(err)
	}
	c = newTalk(t, 1)
	c.reader = c.tree.log.Resume(c.now, &q, false)
	c.say(1, "SKIP 2m a.2")
	c.say(1, "IHAVE a.2")
	c.wait(graftPatience)
	c.want("it asks for what is not pushed", "1 HISTORY a.2", "1 HISTORY")
	c.old(1, 'a', 2, 2*time.Minute)
	c.old(1, 'b', 1, 2*time.Minute)
	c.old(1, 'a', 1, 2*time.Minute)
	c.more(1, false)
	c.want("it reads what lies behind its marks", "deliver a2", "deliver b1")
}

// A resumed reader waits for the history that it is owed, and no longer. Other readers do not wait for it.
func TestResumeWaitsForHistory(t *testing.T) {
	c := newTalk(t, 1)
	p := journal.NewPosition(time.Unix(1e9-60, 0), 10*time.Minute)
	p.Read(letter('a'), 5, time.Unix(1e9-40, 0))
	resumed := c.tree.log.Resume(c.now, &p, false)
	want := func(why, texts string) {
		t.Helper()
		got := ""
		for _, m := range c.tree.log.Read(&resumed, nil, 100) {
			got += string(m.Text)
		}
		if got != texts || resumed.Missed() > 0 {
			t.Fatalf("%s: it reads %q and missed %d, want %q", why, got, resumed.Missed(), texts)
		}
	}
	c.say(1, "SKIP 90s a.7")
	c.msg(1, 'a', 8, 0)
	c.want("the other reader goes on", "deliver a8", "1 HISTORY a.7", "1 HISTORY")
	want("two messages are missing", "")
	c.old(1, 'a', 7, 90*time.Second)
	want("one is missing", "")
	c.old(1, 'a', 6, 91*time.Second)
	want("it does not wait for the rest", "a6a7a8")
	c.old(1, 'a', 5, 100*time.Second)
	c.more(1, false)
	want("it has read that", "")
}

// All peers are replaced, one after the other, while a reader is away and another peer is cut off. Both get everything.
func TestAllPeersAreReplaced(t *testing.T) {
	n := newNetwork(t, 1)
	last, cutOff := n.start(), n.start()
	reader := n.consume(last)
	speakers := []*peer{}
	for range 5 {
		n.run(time.Second)
		last.say(3000)
		speakers = append(speakers, last)
		n.run(time.Second)
		next := n.start()
		n.join(last, next)
		n.run(time.Second)
		n.kill(last)
		last = next
	}
	n.join(last, cutOff)
	reader.goOn(last)
	n.run(time.Second)
	for reader.take() {
	}
	for _, p := range speakers {
		if got := len(cutOff.got[p.origin]); got != 3000 || reader.first[p.origin] != 1 || reader.got[p.origin] != 3000 {
			t.Errorf("of %s, the peer has %d messages, and the reader %d to %d", p.name, got, reader.first[p.origin], reader.got[p.origin])
		}
	}
	if d := n.total(func(s Stats) uint64 { return s.Duplicates }); d > 0 {
		t.Errorf("%d duplicates", d)
	}
}
