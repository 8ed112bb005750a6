package overlay

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

// knocks has a peer ask for a link, fails its dial-back, and returns its connection.
func (c *talk) knocks(who byte, opts ...helloOption) wire.Conn {
	c.said = nil
	id := c.accept(who)
	c.says(id, hello(who, opts...))
	c.closed(c.dialling(func(v *conn) bool { return v.checks == id }), wire.ReasonRefused)
	return id
}

func opening(links int) helloOption { return with(wire.Slots{Out: links, Links: 3, Serve: 6}) }

func TestGuestsBeyondTheirShare(t *testing.T) {
	urgent := purpose(wire.PurposeUrgent)
	t.Run("a free slot", func(t *testing.T) {
		c := newTalk(t, slots(3, 6))
		c.pass(5 * time.Second) // it is its own root now
		c.knocks('n', opening(1))
		c.wantAmong("any guest may have the share", "up 1 n")
		c.knocks('o', opening(1), rooted('m', 1))
		c.wantAmong("one that is in the mesh gets no more", "3 REFER siphoner")
		c.knocks('p', opening(0))
		c.wantAmong("one without a link gets a free slot", "up 5 p")
		c.knocks('q', opening(1), rooted('q', 1))
		c.wantAmong("so does one whose links lead to another part", "up 7 q")
	})
	t.Run("the slot of another guest", func(t *testing.T) {
		c := newTalk(t, slots(1, 2))
		c.knocks('n', opening(1))
		c.knocks('o', opening(0))
		c.knocks('p', opening(0))
		c.wantAmong("not for a request that is not urgent", "5 REFER siphoner")
		c.knocks('p', opening(0), urgent)
		c.wantAmong("n has another link, and makes room", "down 1 n siphoner")
		c.knocks('q', opening(0), urgent)
		c.wantNot("o and p keep their only links", "down")
	})
	t.Run("a peer that serves", func(t *testing.T) {
		c := newTalk(t, slots(1, 2))
		c.knocks('n', opening(1))
		c.knocks('o', opening(0))
		for _, step := range []struct {
			who  byte
			want string
		}{{'p', "down 1 n room"}, {'q', "down 3 o room"}} {
			c.vouch(step.who)
			c.says(c.accept(step.who), hello(step.who))
			c.wantAmong("guests make room at once, the one with most links first", step.want)
		}
	})
	t.Run("the guest that made room", func(t *testing.T) {
		c := newTalk(t, slots(2, 2))
		c.dials('n', 1)
		c.dials('o', 2)
		c.full = true
		c.says(1, refer(wire.ReasonSiphoner))
		c.wantAmong("tells its other neighbor that it has one link left", "2 PING")
	})
}

func TestAGuestDeclinesASlotBeyondTheShareThatItDoesNotNeed(t *testing.T) {
	t.Run("the acceptor marks such a slot", func(t *testing.T) {
		c := newTalk(t, slots(3, 6))
		c.knocks('n', opening(0))
		c.wantAmong("this one is in the share", "1 HELLO link")
		c.knocks('o', opening(0))
		c.wantAmong("this one is not", "3 HELLO verify")
	})
	t.Run("the guest takes the first", func(t *testing.T) {
		c := newTalk(t, slots(3, 6))
		for i, who := range []byte("nop") {
			c.announced(who)
			c.opened(wire.Conn(i+1), who)
		}
		answer := func(conn wire.Conn, who byte, p wire.Purpose) {
			c.says(conn, hello(who, purpose(p)))
			c.says(conn, welcome)
		}
		answer(1, 'n', beyondShareMark)
		c.wantAmong("it has no link", "up 1 n")
		answer(2, 'o', beyondShareMark)
		c.wantAmong("now it has one", "2 CLOSE siphoner")
		answer(3, 'p', wire.PurposeLink)
		c.wantAmong("a slot in the share is always welcome", "up 3 p")
	})
}

// Two guests have a link to each other behind their firewall, and the share of the only open peer is taken.
func TestGuestsThatHaveLinksGetInByABridge(t *testing.T) {
	times(t, 30, 3*time.Second, func(w *world) time.Duration {
		w.add()
		w.addGuest()
		w.run(5 * time.Second)
		outside := slices.Clone(w.nodes)
		office := []*node{w.add(), w.add()}
		w.split(outside, office)
		w.run(10 * time.Second)
		for _, n := range office {
			delete(w.at, n.addr)
		}
		w.mend()
		return w.steady(time.Minute, func() bool { return len(w.parts()) == 1 })
	})
}

// addGuest starts a node at whose address all dials are refused.
func (w *world) addGuest(opts ...option) *node {
	n := w.add(opts...)
	delete(w.at, n.addr)
	return n
}

// Three open peers have three slots each, and take three of the nine for links among themselves.
func TestGuestsUseAllFreeSlotsAndThenRest(t *testing.T) {
	t.Parallel()
	const free = 6
	for _, count := range []int{free, free + 4} {
		t.Run(fmt.Sprint(count, " guests"), func(t *testing.T) {
			seeds(t, 10, func(w *world) {
				w.mesh(3, slots(3, 3))
				var guests []*node
				for range count {
					guests = append(guests, w.addGuest(slots(3, 3)))
				}
				links := func() (list []string) {
					for _, n := range guests {
						for conn := range n.ups {
							list = append(list, fmt.Sprint(n, "/", conn))
						}
					}
					slices.Sort(list)
					return list
				}
				w.run(30 * time.Second)
				settled := links()
				inside := slices.DeleteFunc(slices.Clone(guests), func(n *node) bool { return len(n.ups) == 0 })
				if len(inside) != free {
					w.fatalf("%d guests are in, and %d slots were free: %v", len(inside), free, settled)
				}
				w.run(time.Minute)
				if now := links(); !slices.Equal(now, settled) {
					w.fatalf("guests still displace each other: %v, then %v", settled, now)
				}
				newcomer := w.add(slots(3, 3))
				w.until(5*time.Second, func() bool { return len(newcomer.ups) == 3 })
				if len(newcomer.ups) != 3 {
					w.fatalf("a peer that serves has %d links", len(newcomer.ups))
				}
			})
		})
	}
}

func TestAdvertise(t *testing.T) {
	names := func(who, at byte) []byte {
		self := wire.Candidate{ID: id(who), Name: string(who), Addr: host(at)}
		return wire.AppendShuffleReply(nil, wire.ShuffleReply{Candidates: []wire.Candidate{self}})
	}
	t.Run("is said on a new link", func(t *testing.T) {
		c := newTalk(t, func(c *Config) { c.Advertise = host('x') })
		c.announced('n')
		c.opened(1, 'n')
		c.says(1, hello('n'))
		c.says(1, welcome)
		c.wantAmong("we name ourselves", "1 SHUFFLEREPLY m")
	})
	t.Run("announcements keep the listener's port", func(t *testing.T) {
		c := newTalk(t, func(c *Config) { c.Advertise = netip.AddrPortFrom(netip.Addr{}, 60000) })
		if hello, announced := c.o.helloPort(), c.o.Announcement().Port; hello != 60000 || announced != 50000 {
			t.Errorf("HELLO has port %d, and announcements %d", hello, announced)
		}
	})
	t.Run("counts once the peer has answered there", func(t *testing.T) {
		c := newTalk(t)
		c.says(c.accept('n'), hello('n'))
		c.says(1, names('n', 'x'))
		c.wantAmong("it is dialled there", "dial x")
		c.says(1, names('n', 'y'))
		c.wantNot("a link names one address", "dial y")
		if got := c.o.Links()[0].Addr; got != host('n') {
			t.Errorf("before the answer its address is %v", got)
		}
		c.opened(3, 'x')
		c.says(3, hello('n'))
		c.closed(2, wire.ReasonUnreached) // the dial-back to the host that it came from
		if l := c.o.linkTo(id('n')); l.addr != host('x') || l.isGuest() {
			t.Errorf("its address is %v; it is a guest: %v", l.addr, l.isGuest())
		}
		if err := c.o.Check(); err != nil {
			t.Error(err)
		}
	})
	t.Run("does not count if another peer answers", func(t *testing.T) {
		c := newTalk(t)
		c.says(c.accept('n'), hello('n'))
		c.says(1, names('n', 'x'))
		c.opened(3, 'x')
		c.says(3, hello('x'))
		if l := c.o.linkTo(id('n')); l.addr != host('n') || !l.isGuest() {
			t.Errorf("its address is %v; it is a guest: %v", l.addr, l.isGuest())
		}
	})
}

func TestJoinTriesTheNextPorts(t *testing.T) {
	for _, test := range []struct {
		what   string
		port   uint16
		reason wire.Reason
		want   int
	}{
		{"nothing listens at the first port", wire.MinPort, wire.ReasonRefused, 3},
		{"another program hangs up", wire.MinPort, wire.ReasonEOF, 3},
		{"the host does not answer", wire.MinPort, wire.ReasonUnreached, 1},
		{"the list names another port", 50000, wire.ReasonRefused, 1},
	} {
		c := newTalk(t, joining, func(c *Config) { c.JoinPorts = 3 })
		list := []netip.AddrPort{netip.AddrPortFrom(host('n').Addr(), test.port)}
		c.o.Joined(c.now, list)
		c.closed(1, test.reason)
		c.o.Joined(c.now, list)
		if len(c.o.peers) != test.want {
			t.Errorf("%s: %d candidates, want %d", test.what, len(c.o.peers), test.want)
		}
	}
}
