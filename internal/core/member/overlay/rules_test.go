package overlay

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

func TestSiphoners(t *testing.T) {
	six := slots(3, 6)
	wanted := with(wire.Slots{Out: 1, Links: 3, Serve: 6}) // they have a link: guest_test.go has those without
	t.Run("dial-back", func(t *testing.T) {
		c := newTalk(t, six)
		c.says(c.accept('n'), hello('n', wanted))
		c.want("the first whom nobody has dialled is welcome, and dialled back beside", "1 HELLO link", "1 WELCOME", "up 1 n", "dial n")
		c.says(c.accept('o'), hello('o', wanted))
		c.want("the second waits for its dial-back", "dial o")
		c.opened(4, 'o')
		c.want("which says why it comes", "4 HELLO verify")
		c.says(4, hello('o', wanted))
		c.want("o can be dialled, so it is welcome", "4 CLOSE probed", "3 HELLO link", "3 WELCOME", "up 3 o", "hangup 4")
		if e := c.seen[len(c.seen)-2]; e.Outcome != "verified" {
			t.Errorf("the dial-back's event says %+v", e)
		}
		c.says(3, beacon('o', 1))
		c.says(3, closing(wire.ReasonRotate))
		c.said = nil
		c.says(c.accept('o'), hello('o', wanted))
		c.wantAmong("it is remembered", "5 WELCOME")
	})
	t.Run("cannot be dialled", func(t *testing.T) {
		c := newTalk(t, six)
		c.says(c.accept('n'), hello('n', wanted))
		c.says(c.accept('o'), hello('o', wanted))
		c.said = nil
		c.closed(4, wire.ReasonRefused)
		c.want("the second is referred", "3 HELLO link", "3 REFER siphoner", "hangup 3")
		c.says(c.accept('p'), hello('p', wanted))
		c.said = nil
		c.pass(heldFor)
		c.wantAmong("nobody is held for longer than half a second", "5 REFER siphoner")
		if got := len(c.o.Links()); got != 1 {
			t.Errorf("%d links", got)
		}
	})
	t.Run("gives another's address for its own", func(t *testing.T) {
		c := newTalk(t, six)
		c.says(c.accept('n'), hello('n', wanted))
		c.says(c.accept('o'), hello('o', wanted))
		c.opened(4, 'o')
		c.said = nil
		c.says(4, hello('x', wanted))
		c.want("whoever answers there does not vouch for it", "4 CLOSE probed", "3 HELLO link", "3 REFER siphoner", "hangup 3", "hangup 4")
		c.alive(time.Minute, 1)
		c.wantNot("and is not one of us by a liar's word: it may belong to another mesh", "HELLO link")
	})
	t.Run("serves less than it opens", func(t *testing.T) {
		c := newTalk(t, six)
		less := with(wire.Slots{Out: 1, Links: 3, Serve: 2})
		c.says(c.accept('n'), hello('n', less))
		c.want("it gets the guests' slot, and no dial-back can change what it is", "1 HELLO link", "1 WELCOME", "up 1 n")
		c.says(c.accept('o'), hello('o', less))
		c.want("which is all that its like get", "2 HELLO link", "2 REFER siphoner", "hangup 2")
	})
	t.Run("goes first", func(t *testing.T) {
		c := newTalk(t, slots(1, 2))
		c.says(c.accept('n'), hello('n'))
		c.closed(2, wire.ReasonRefused) // its dial-back
		c.serves('o')
		c.alive(2*time.Second, 1, 3)
		c.said = nil
		c.vouch('p')
		c.says(c.accept('p'), hello('p'))
		c.wantAmong("a full house has room for who serves", "down 1 n room")
	})
}

func TestLiveness(t *testing.T) {
	t.Run("ping and pong", func(t *testing.T) {
		c := newTalk(t)
		c.dials('n', 1)
		c.full = true
		c.pass(time.Second)
		c.wantAmong("each second", "1 PING")
		c.now = c.now.Add(3 * time.Millisecond)
		c.says(1, wire.AppendPing(nil, wire.Ping{Nonce: 5, Slots: wire.Slots{Links: 1, Serve: 9}}))
		c.want("an answer", "1 PONG")
		if l := c.o.linkTo(id('n')); l.slots.Serve != 9 {
			t.Error("its load is not noted")
		}
	})
	t.Run("silence", func(t *testing.T) {
		c := newTalk(t)
		c.dials('n', 1)
		c.alive(10*time.Second, 1)
		c.said = nil
		c.pass(SilentFor - time.Second - time.Millisecond)
		c.wantNot("not yet", "down")
		c.pass(time.Millisecond)
		c.wantAmong("three silent seconds", "down 1 n timeout")
	})
	t.Run("any byte is a sign of life", func(t *testing.T) {
		c := newTalk(t)
		c.dials('n', 1)
		c.alive(time.Minute, 1)
		c.wantNot("it says no PONG, and yet it lives", "down")
	})
	t.Run("we are late ourselves", func(t *testing.T) {
		c := newTalk(t)
		c.dials('n', 1)
		c.now = c.now.Add(20 * time.Second)
		c.o.Advance(c.now)
		c.hear()
		c.wantNot("twenty seconds in which we did not run are not held against anybody", "down")
	})
}

func TestRootBeacon(t *testing.T) {
	mesh := func(t *testing.T) (*talk, wire.Conn, wire.Conn) {
		c := newTalk(t, slots(2, 2))
		c.dials('n', 1)
		conn := c.serves('o')
		c.full = true
		return c, 1, conn
	}
	t.Run("passed on once", func(t *testing.T) {
		c, n, o := mesh(t)
		c.says(n, beacon('a', 7))
		c.want("news goes to all others", "inconsistent", "2 ROOT a 7")
		c.says(o, beacon('a', 7))
		c.want("once")
		c.says(o, beacon('a', 6))
		c.want("and nothing older")
		c.says(n, wire.AppendRoot(nil, wire.Root{ID: id('b'), Seq: 9, Hops: wire.MaxHops}))
		c.want("a higher root is not followed, but everybody must know that it is in this part", "2 ROOT b 9")
		if a := c.o.Announcement(); a.Root != id('a') || a.RootSeq != 7 {
			t.Errorf("we follow %v %d", name(a.Root), a.RootSeq)
		}
	})
	t.Run("a lower peer begins at once", func(t *testing.T) {
		c, n, _ := mesh(t)
		c.says(n, beacon('n', 7))
		c.want("it takes the place of a higher root", "inconsistent", "1 ROOT m 2", "2 ROOT m 2", "announce beacon", "2 ROOT n 7")
		if !c.o.IsRoot() {
			t.Error("not the root")
		}
	})
	t.Run("a dead root does not come back", func(t *testing.T) {
		c, n, o := mesh(t)
		c.says(n, beacon('a', 7))
		c.alive(rootFor+rootJitter+electWithin, n, o)
		if !c.o.IsRoot() {
			t.Fatal("nobody has been heard for seven seconds, and we are not the root")
		}
		c.said = nil
		c.says(n, beacon('a', 7))
		c.want("its old beacons mean nothing")
		c.says(n, beacon('a', 8))
		c.wantAmong("a new one does", "2 ROOT a 8")
	})
	t.Run("the way to the root", func(t *testing.T) {
		far := func(seq uint64, hops int) []byte {
			return wire.AppendRoot(nil, wire.Root{ID: id('a'), Seq: seq, Hops: hops})
		}
		c, n, o := mesh(t)
		toward := func(why, want string) {
			t.Helper()
			got := slices.DeleteFunc(c.said, func(s string) bool { return !strings.HasPrefix(s, "toward") })
			if c.said = nil; strings.Join(got, ", ") != want {
				t.Errorf("%s: got %q, want %q", why, got, want)
			}
		}
		c.says(n, far(7, 4))
		toward("as long as nobody had brought a beacon, it was the lowest ID", "")
		c.says(o, far(7, 4))
		toward("one that is as far has a higher ID", "")
		c.says(o, far(8, 2))
		toward("one that is nearer", "toward 2")
		c.says(n, far(8, 3))
		toward("one that is not", "")
		c.closed(o, wire.ReasonReset)
		toward("the other when that link is down", "toward 1")
		c.closed(n, wire.ReasonReset)
		toward("none when there is none", "toward 0")
	})
	t.Run("a way that no longer leads to the root", func(t *testing.T) {
		c, n, o := mesh(t)
		c.says(n, beacon('a', 7))
		c.says(o, wire.AppendRoot(nil, wire.Root{ID: id('a'), Seq: 8, Hops: 5}))
		c.said = nil
		c.says(o, wire.AppendRoot(nil, wire.Root{ID: id('a'), Seq: 9, Hops: 5}))
		c.wantAmong("two beacons may be on their way", "1 ROOT a 9")
		c.says(o, wire.AppendRoot(nil, wire.Root{ID: id('a'), Seq: 10, Hops: 5}))
		c.wantAmong("after three that came by another link, that is the way", "toward 2")
	})
	t.Run("another root at the end of the way", func(t *testing.T) {
		c, n, o := mesh(t)
		c.says(n, beacon('a', 7))
		c.says(o, beacon('b', 1))
		if root := c.o.Announcement().Root; root != id('a') {
			t.Errorf("we follow %v, as a neighbor does that does not lead to our root", name(root))
		}
		c.says(n, beacon('b', 1))
		if root := c.o.Announcement().Root; root != id('b') {
			t.Errorf("we follow %v, and the neighbor that led to it follows another one", name(root))
		}
	})
	t.Run("a broken link to the root", func(t *testing.T) {
		c := newTalk(t, slots(2, 2))
		c.dials('a', 1, rooted('a', 1))
		conn := c.serves('o')
		c.says(1, beacon('a', 1))
		c.closed(1, wire.ReasonReset)
		c.alive(electWithin, conn)
		if !c.o.IsRoot() {
			t.Error("the root has died loudly, and half a second later there is no other")
		}
	})
	t.Run("a liar with our name", func(t *testing.T) {
		c, n, o := mesh(t)
		c.alive(3*time.Second, n, o)
		c.said = nil
		c.says(n, beacon('m', 1000))
		c.want("it is not passed on")
		c.alive(3*time.Second, n, o)
		c.wantAmong("it is overtaken", "1 ROOT m 1001")
		c.says(n, beacon('a', wire.MaxSeq))
		c.want("nobody has counted so far")
	})
}

func TestBridge(t *testing.T) {
	other := func(a *wire.Announcement) {
		a.Root, a.RootSeq, a.Slots = id('b'), 5, wire.Slots{Out: 1, Links: 1, In: 2, Serve: 2}
	}
	// full is a peer in a mesh that follows root a, with every slot taken.
	full := func(t *testing.T) *talk {
		c := newTalk(t, slots(1, 1))
		c.dials('n', 1)
		c.serves('o', with(wire.Slots{Out: 1, Links: 1, In: 1, Serve: 1}))
		c.says(1, beacon('a', 3))
		c.o.set(searchTimer, time.Hour) // what probes find is another story
		c.said = nil
		return c
	}
	t.Run("both sides are full", func(t *testing.T) {
		c := full(t)
		c.announced('x', other)
		conn := c.await(bridgeMax, isBridge, 1, 2)
		c.opened(conn, 'x')
		c.want("the acceptor must know that it matters", fmt.Sprint(conn, " HELLO bridge"))
		c.says(conn, hello('x', rooted('b', 5)))
		c.want("nothing is given up before the verdict")
		c.says(conn, welcome)
		c.want("and then in the same step", "1 REFER room xo", "down 1 n room", "hangup 1", fmt.Sprintf("up %d x", conn))
	})
	t.Run("another was faster", func(t *testing.T) {
		c := full(t)
		c.announced('x', other)
		c.says(1, beacon('b', 5))
		if c.await(bridgeMax, isBridge, 1, 2) != 0 {
			t.Error("its root's beacon has come by a link, so it is in our part")
		}
	})
	t.Run("the roots become one while it dials", func(t *testing.T) {
		c := full(t)
		c.announced('x', other)
		conn := c.await(bridgeMax, isBridge, 1, 2)
		c.says(1, beacon('b', 5))
		c.said = nil
		c.opened(conn, 'x')
		c.says(conn, hello('x', rooted('b', 5)))
		c.says(conn, closing(wire.ReasonProbed))
		c.wantNot("they part", "down")
		if e := c.event(Dialled); e.Outcome != "probed" {
			t.Errorf("the event says %+v", e)
		}
	})
	t.Run("accepted by a full peer", func(t *testing.T) {
		c := full(t)
		c.vouch('x')
		c.says(c.accept('x'), hello('x', purpose(wire.PurposeBridge), rooted('b', 5)))
		c.want("an incoming link makes room", "2 REFER room xn", "down 2 o room", "hangup 2", "3 HELLO bridge", "3 WELCOME", "up 3 x")
	})
	t.Run("a bridge that is not needed", func(t *testing.T) {
		c := full(t)
		c.says(c.accept('x'), hello('x', purpose(wire.PurposeBridge), rooted('a', 3)))
		c.want("same root, same part", "3 HELLO bridge", "3 CLOSE probed", "hangup 3")
	})
	t.Run("a young bridge is spared", func(t *testing.T) {
		c := newTalk(t, slots(1, 2))
		c.dials('n', 1)
		c.says(1, beacon('a', 3))
		c.vouch('x')
		c.says(c.accept('x'), hello('x', purpose(wire.PurposeBridge), rooted('b', 5), with(wire.Slots{Out: 5, Links: 6, In: 5, Serve: 6})))
		c.serves('o')
		c.vouch('p')
		c.said = nil
		c.says(c.accept('p'), hello('p', purpose(wire.PurposeUrgent), with(wire.Slots{Links: 1, Serve: 2})))
		c.wantAmong("though its far side has more links", "down 3 o room")
		c.vouch('y')
		c.says(c.accept('y'), hello('y', purpose(wire.PurposeBridge), rooted('c', 5)))
		c.wantAmong("half of the slots are for bridges, and the one that holds them is too young to go", "5 REFER full")
		c.alive(bridgeRest, 1, 2, 4)
		c.says(1, beacon('a', 5))
		c.said = nil
		c.says(c.accept('y'), hello('y', purpose(wire.PurposeBridge), rooted('c', 9)))
		c.wantAmong("later it goes, not another", "down 2 x room")
	})
	t.Run("a newcomer is no part", func(t *testing.T) {
		c := full(t)
		c.announced('x', other, func(a *wire.Announcement) { a.Slots.Out, a.Slots.In, a.Seeking = 0, 0, true })
		if c.await(bridgeMax, isBridge, 1, 2) != 0 {
			t.Error("whoever has no link joins like anybody")
		}
	})
	t.Run("cut off from our own root", func(t *testing.T) {
		c := full(t)
		newer := func(a *wire.Announcement) { a.Root, a.RootSeq = id('a'), 4 }
		c.alive(2*time.Second, 1, 2)
		c.announced('x', newer)
		if c.await(2*time.Second, isBridge, 1, 2) != 0 {
			t.Error("one beacon may be late")
		}
		bridge := wire.Conn(0)
		for seq := uint64(5); seq < 8 && bridge == 0; seq++ { // it may take itself for the root first
			c.announced('x', func(a *wire.Announcement) { a.Root, a.RootSeq = id('a'), seq })
			bridge = c.await(beaconEvery, isBridge, 1, 2)
		}
		if bridge == 0 {
			t.Error("two are not")
		}
	})
	t.Run("liars", func(t *testing.T) {
		c := full(t)
		c.full = true
		for i := range 10000 {
			c.announced(byte('A'+i%26), other, func(a *wire.Announcement) { a.Root, a.RootSeq = wire.NewID(c.o.rng), 1<<30 })
			if i%10 == 0 {
				c.o.Alive(c.now, 1)
				c.o.Alive(c.now, 2)
				c.pass(10 * time.Millisecond)
			}
		}
		dials, news := 0, 0
		for _, s := range c.said {
			if strings.HasPrefix(s, "dial") {
				dials++
			}
			if s == "inconsistent" {
				news++
			}
		}
		if dials > 25 || news > 20 {
			t.Errorf("in ten seconds of lies we dialled %d times, and began to announce afresh %d times", dials, news)
		}
	})
}

func TestProbes(t *testing.T) {
	c := newTalk(t)
	c.dials('n', 1)
	c.o.learn(candidates('o'), "shuffle", wire.Context{}, host('n').Addr())
	p := c.serves('p')
	c.says(1, beacon('a', 1))
	c.closed(p, wire.ReasonReset)
	probe := c.await(5*time.Second, func(k *conn) bool { return isProbe(k) && k.addr == host('p') }, 1)
	c.opened(probe, 'p')
	c.wantAmong("soon after a loss the lost neighbor is probed", fmt.Sprint(probe, " HELLO probe"))
	c.says(probe, hello('p', rooted('b', 1)))
	c.wantAmong("they compare roots and part", fmt.Sprint(probe, " CLOSE probed"))
	if c.await(bridgeRootMax+10*time.Millisecond, isBridge, 1) == 0 {
		t.Error("and do not bridge")
	}
}

// Whoever has long been at rest and becomes the root looks for other parts at once: nobody else does.
func TestNewRootProbes(t *testing.T) {
	c := newTalk(t)
	c.dials('n', 1)
	c.vouch('o')
	c.knows('o').answered = true
	for seq := uint64(1); seq < 100; seq++ {
		c.says(1, beacon('a', seq))
		c.alive(beaconEvery, 1)
	}
	for !c.o.IsRoot() {
		c.alive(100*time.Millisecond, 1)
	}
	if c.await(probeEvery, isProbe, 1) == 0 {
		t.Error("it does not")
	}
}

// A peer whose former neighbors are all dead knows nobody who lives, while others may know it.
func TestProbeFindsAPeerWithoutLinks(t *testing.T) {
	c := newTalk(t)
	c.dials('n', 1)
	c.o.learn(candidates('o'), "shuffle", wire.Context{}, host('n').Addr())
	c.says(1, beacon('a', 1))
	probe := c.await(searchMax, isProbe, 1)
	c.opened(probe, 'o')
	c.says(probe, hello('o', rooted('o', 7), with(wire.Slots{Links: 3, Serve: 6})))
	if c.await(bridgeRootMax+10*time.Millisecond, isBridge, 1) == 0 {
		t.Error("it is left alone")
	}
}

// Where the join list and all former neighbors are dead, the way back leads over whom we only know by others.
func TestProbesOfStrangers(t *testing.T) {
	c := newTalk(t, joining, slots(1, 2))
	c.dials('n', 1)
	c.o.Joined(c.now, []netip.AddrPort{host('j')})
	c.says(1, beacon('a', 1))
	conn := c.serves('p')
	c.o.learn(candidates('o'), "shuffle", wire.Context{}, host('n').Addr())
	c.closed(conn, wire.ReasonReset)
	seen := map[string]int{}
	for c.now.Sub(epoch) < 5*time.Minute {
		k := c.await(2*searchMax, isProbe, 1)
		if k == 0 {
			t.Fatalf("no probe for two minutes: %v", seen)
		}
		seen[hostName(c.o.conn(k).addr)]++
		c.closed(k, wire.ReasonUnreached)
	}
	for _, who := range []string{"j", "p", "o"} {
		if seen[who] < 2 {
			t.Errorf("of the probes in five minutes %v went to %s", seen, who)
		}
	}
}

func TestHealing(t *testing.T) {
	c := newTalk(t, sampled, slots(2, 2))
	c.dials('n', 1)
	c.dials('o', 2)
	c.announced('p')
	c.want("all slots are taken")
	lost := c.o.linkTo(id('n')).context
	c.closed(1, wire.ReasonReset)
	c.want("the link is replaced at once, by somebody else", "down 1 n reset", "dial p")
	c.now = c.now.Add(5 * time.Millisecond)
	c.opened(3, 'p')
	c.says(3, hello('p'))
	c.says(3, welcome)
	healed := c.event(Healed)
	if healed.Outcome != "linked" || healed.End.Sub(healed.Start) != 5*time.Millisecond || healed.Link != lost || !healed.Context.Valid() {
		t.Errorf("the healing is told as %+v", healed)
	}
	if dial := c.event(Dialled); dial.Parent != healed.Context {
		t.Errorf("the dial that mends is not its child: %+v", dial)
	}
	if s := c.o.Stats(); s.Healed != 1 || s.HealedLast != 5*time.Millisecond {
		t.Errorf("counted as %+v", s)
	}
	c.closed(2, wire.ReasonReset)
	c.said = nil
	for i := wire.Conn(4); i < 8; i++ {
		c.closed(i, wire.ReasonRefused)
	}
	if healed := c.event(Healed); healed.Outcome != "saturated" {
		t.Errorf("nobody is left to dial, and the healing is told as %+v", healed)
	}
	if c.o.Seeking() {
		t.Error("nobody is left, and yet it seeks")
	}
}

// A stranger may be a peer of ours that has started again, so a peer with one link goes on seeking. But it cannot dial the
// stranger, so it does not wait for it when it stops.
func TestOnlyAStrangerIsLeft(t *testing.T) {
	c := newTalk(t)
	c.dials('a', 1)
	c.vouch('n')
	c.knows('n').foreign = true
	if !c.o.Seeking() {
		t.Error("it has one link, and does not seek")
	}
	c.closed(1, wire.ReasonReset)
	c.o.at(host('a')).dead = true
	if !c.o.Forlorn() {
		t.Error("it has no link, and counts on the stranger")
	}
}

// A peer that announces itself and cannot be dialled costs next to nothing: its neighbors try it now and then, and do not
// announce again for that.
func TestPeerThatCannotBeDialled(t *testing.T) {
	c := newTalk(t, slots(3, 3))
	c.dials('a', 1)
	b := c.serves('b')
	c.full = true
	c.announced('n')
	if !c.o.Seeking() {
		t.Fatal("a peer that has just come may have a slot")
	}
	for range 60 {
		c.alive(5*time.Second, 1, b)
		c.announced('n')
	}
	dials, news := 0, 0
	for _, line := range c.said {
		switch line {
		case "dial n":
			dials++
		case "inconsistent":
			news++
		}
	}
	if dials < 5 || dials > 20 {
		t.Errorf("it was dialled %d times in five minutes", dials)
	}
	if news > 2 {
		t.Errorf("we had news %d times", news)
	}
}

// Two that were neighbors do not forget each other, whatever others say of an earlier run at the same address, and though a
// dial that expected that run parts as from a stranger.
func TestFormerNeighborsStayKnown(t *testing.T) {
	c := newTalk(t)
	c.dials('n', 1)
	c.closed(1, wire.ReasonReset)
	c.o.learn([]wire.Candidate{{ID: id('x'), Name: "x", Addr: host('n')}}, "shuffle", wire.Context{}, host('o').Addr())
	if p := c.o.at(host('n')); p == nil || p.id != id('n') {
		t.Errorf("hearsay has replaced a former neighbor by %+v", p)
	}
	c.says(c.accept('n'), hello('n'))
	c.says(c.o.last, closing(wire.ReasonProbed))
	if p := c.o.at(host('n')); p == nil || p.id != id('n') || p.foreign {
		t.Errorf("a former neighbor that expected another peer here is remembered as %+v", p)
	}
}

// A new process at the address of one that we have met takes its place among the candidates when it has answered there.
// Otherwise we would dial it for the old one, and both would take that for a new link.
func TestAnotherProcessAtTheSameAddress(t *testing.T) {
	c := newTalk(t, slots(3, 6))
	c.vouch('n')
	c.says(c.accept('n'), hello('o', with(wire.Slots{Links: 3, Serve: 6})))
	if p := c.o.at(host('n')); p.id != id('n') {
		t.Errorf("the word of o alone has put it in the place of n: %+v", p)
	}
	back := c.dialling(func(k *conn) bool { return k.purpose == wire.PurposeVerify })
	c.opened(back, 'n')
	c.says(back, hello('o'))
	if p := c.o.at(host('n')); p.id != id('o') || !p.linked || c.o.someoneLeft() {
		t.Errorf("o has answered there, and the candidate is %+v", p)
	}
}

func TestGoodbye(t *testing.T) {
	c := newTalk(t)
	c.dials('n', 1)
	c.says(1, closing(wire.ReasonGoodbye))
	if c.knows('n') != nil {
		t.Error("who said goodbye is still known")
	}
	c.dials('o', 2)
	c.announced('p')
	c.full = true
	c.o.Leave(c.now)
	c.hear()
	c.want("our own", "2 CLOSE goodbye", "down 2 o goodbye", "hangup 2", "announce goodbye")
	if !c.o.Announcement().Leaving || c.o.Seeking() || !c.o.Deadline().IsZero() {
		t.Error("it is not over")
	}
	c.says(c.accept('q'), hello('q'))
	c.want("nobody is welcome any more", "3 CLOSE goodbye", "hangup 3")
}

func TestAnswers(t *testing.T) {
	seeking := func(a *wire.Announcement) { a.Seeking, a.Slots.Out = true, 0 }
	c := newTalk(t)
	c.dials('n', 1)
	if c.announced('o', seeking) {
		t.Error("what a seeker says is not what we say")
	}
	c.wantAmong("a seeker is answered", "announce answer to o")
	for range 10 {
		c.announced('o', seeking)
	}
	c.wantNot("once in a second", "announce")
	c.alive(answerEvery, 1)
	c.announced('o', seeking)
	c.wantAmong("and then again", "announce answer to o")
	c.serves('p')
	c.serves('q')
	c.alive(2*time.Second, 1, 2, 3)
	c.said = nil
	c.announced('o', seeking)
	c.wantNot("a full peer has nothing to offer to one that has links", "announce")
	c.announced('r', seeking, func(a *wire.Announcement) { a.Slots.In = 0 })
	c.wantAmong("but makes room for one that has none", "announce answer to r")
}

func TestShuffle(t *testing.T) {
	c := newTalk(t, slots(2, 3))
	c.full = true
	c.dials('n', 1)
	conn := c.serves('o')
	c.announced('q')
	c.said = nil
	c.says(conn, wire.AppendShuffle(nil, wire.Shuffle{Candidates: candidates('r', 'm', 'n')}))
	c.wantAmong("a sample for a sample", fmt.Sprint(conn, " SHUFFLEREPLY"))
	if p := c.knows('r'); p == nil || p.by != "shuffle" {
		t.Error("r is not in the passive view")
	}
	if c.knows('m') != nil || !c.knows('n').linked {
		t.Error("we know ourselves, or forgot that n is a neighbor")
	}
	for range 100 {
		c.says(conn, wire.AppendShuffle(nil, wire.Shuffle{}))
	}
	if len(c.said) > wordsPerSecond {
		t.Errorf("%d answers in no time", len(c.said))
	}
}

func TestRotation(t *testing.T) {
	c := newTalk(t, slots(2, 4))
	busy := with(wire.Slots{Out: 2, Links: 2, In: 2, Serve: 4})
	c.dials('n', 1, busy)
	c.dials('o', 2, busy)
	c.serves('p')
	c.announced('q')
	var conn wire.Conn
	for conn == 0 {
		c.o.set(searchTimer, time.Hour)
		for _, l := range []wire.Conn{1, 2, 3} {
			c.says(l, wire.AppendPing(nil, wire.Ping{Slots: wire.Slots{Out: 2, Links: 2, In: 2, Serve: 4}}))
		}
		c.announced('q') // a probe has just failed to reach it
		if conn = c.await(time.Second, isRotation); c.now.Sub(epoch) > time.Hour {
			t.Fatal("no rotation in an hour")
		}
	}
	c.opened(conn, 'q')
	c.says(conn, hello('q'))
	c.wantNot("the old link stays until the new one is up", "down")
	c.says(conn, welcome)
	c.wantAmong("and then goes", fmt.Sprintf("up %d q", conn))
	if s := c.o.Slots(); s.Out != 2 {
		t.Errorf("%d links out", s.Out)
	}
}

// The trace of one discovery: announced there, discovered here, dialled, accepted there.
func TestTraceOfADiscovery(t *testing.T) {
	c := newTalk(t, sampled)
	said := wire.NewContext(c.o.rng, true)
	c.announced('n', func(a *wire.Announcement) { a.Context = said })
	discovered := c.event(Discovered)
	if discovered.Parent != said || discovered.Context.Trace != said.Trace || discovered.Reason != "new-peer" {
		t.Errorf("discovered as %+v", discovered)
	}
	var h *wire.Hello
	c.o.Opened(c.now, 1, host('n'))
	for _, e := range c.o.Effects() {
		if e.Action == Send {
			var f wire.Frame
			wire.Decode(e.Frame, &f)
			h, _ = f.Control.(*wire.Hello)
		}
	}
	c.says(1, hello('n'))
	c.says(1, welcome)
	dialled := c.event(Dialled)
	if dialled.Parent != discovered.Context || h == nil || h.Context != dialled.Context || dialled.By != "announcement" {
		t.Errorf("dialled as %+v, HELLO says %+v", dialled, h)
	}
	c.announced('n', func(a *wire.Announcement) { a.Context = said })
	if n := len(c.seen); c.seen[n-1].Kind == Discovered {
		t.Error("what is known was discovered again")
	}

	far := newTalk(t)
	far.says(far.accept('m'), hello('q', traced(dialled.Context)))
	if e := far.event(Accepted); e.Parent != dialled.Context || e.Context.Trace != said.Trace {
		t.Errorf("accepted as %+v", e)
	}
	far = newTalk(t)
	far.says(far.accept('m'), hello('r', traced(wire.NewContext(c.o.rng, false))))
	if e := far.event(Accepted); e.Context.Valid() || e.Parent.Valid() {
		t.Errorf("what is not sampled shows as %+v", e)
	}
}

// A neighbor is cut off, and dials to it fail. What others say of it does not keep us from acting on its own announcement.
func TestAnnouncementEndsTheWait(t *testing.T) {
	c := newTalk(t, slots(3, 6))
	p := c.o.add(&peer{addr: host('n'), id: id('n'), answered: true, dead: true, resume: c.o.momentOf(c.now.Add(time.Hour))})
	c.pass(time.Second)
	p.hinted, c.said = c.o.momentOf(c.now), nil
	c.announced('n')
	c.pass(heardWithin)
	c.wantAmong("the partition has ended", "dial n")
}
