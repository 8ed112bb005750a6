package overlay

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

func TestAFrameIsAcceptedOnlyInItsTurn(t *testing.T) {
	frames := map[string][]byte{
		"HELLO": hello('b'), "WELCOME": welcome, "REFER": refer(wire.ReasonFull), "CLOSE": closing(wire.ReasonGoodbye), "ROOT": beacon('a', 1),
	}
	handshake := []string{"HELLO", "WELCOME"}
	for done, allowed := range [][]string{{"HELLO", "CLOSE"}, {"WELCOME", "REFER", "CLOSE"}, {"REFER", "CLOSE", "ROOT"}} {
		for verb, frame := range frames {
			c := newTalk(t)
			c.announced('b')
			c.opened(1, 'b')
			for _, step := range handshake[:done] {
				c.says(1, frames[step])
			}
			accepted := c.says(1, frame)
			closed := slices.Contains(c.said, fmt.Sprint("1 CLOSE ", wire.ReasonHandshake))
			if accepted != slices.Contains(allowed, verb) || closed == accepted {
				t.Errorf("%s after %v is accepted: %v, and answered by %q", verb, handshake[:done], accepted, c.said)
			}
		}
	}
}

func TestADialThatMakesNoLinkIsCountedByItsReason(t *testing.T) {
	for reason, frames := range map[wire.Reason][][]byte{
		wire.ReasonFull:      {hello('b'), refer(wire.ReasonFull)},
		wire.ReasonDuplicate: {hello('b'), closing(wire.ReasonDuplicate)},
		wire.ReasonBusy:      {closing(wire.ReasonBusy)},
		wire.ReasonProbed:    {hello('c')},
	} {
		c := newTalk(t)
		c.announced('b')
		c.opened(1, 'b')
		for _, frame := range frames {
			c.says(1, frame)
		}
		s := c.o.Stats()
		metStranger := s.Limits["strangers"] == 1
		if !maps.Equal(s.Turned, map[wire.Reason]uint64{reason: 1}) || len(s.Refused) > 0 || metStranger != (reason == wire.ReasonProbed) {
			t.Errorf("%s is counted as %+v", reason, s)
		}
	}
}

func TestARepairEndsOnlyWhenNoCandidateIsLeft(t *testing.T) {
	for _, outcome := range []string{"alone", "saturated", "linked"} {
		c := newTalk(t)
		c.dials('b', 1)
		switch outcome {
		case "saturated":
			c.serves('c')
		case "linked":
			c.announced('c')
			c.knows('c').resume = c.o.momentOf(c.now.Add(time.Second))
		}
		c.says(1, closing(wire.ReasonGoodbye))
		if outcome == "linked" {
			conn := c.await(5*time.Second, func(k *conn) bool { return k.addr == host('c') })
			c.opened(conn, 'c')
			c.says(conn, hello('c'))
			c.says(conn, welcome)
		}
		e := c.event(Healed)
		s := c.o.Stats()
		if e.Outcome != outcome || e.Neighbors != len(c.o.Links()) || s.Healed != uint64(e.Neighbors) || s.HealedLast != e.End.Sub(e.Start) {
			t.Errorf("%s: the repair is %+v, and is counted as %+v", outcome, e, s)
		}
	}
}

func seeks(a *wire.Announcement) { a.Seeking = true }

func TestOnlyAPeerThatCanLinkAnswersASeeker(t *testing.T) {
	for _, shortLived := range []bool{false, true} {
		for _, linked := range []bool{false, true} {
			c := newTalk(t, func(c *Config) { c.ShortLived = shortLived })
			if linked {
				c.dials('b', 1)
			}
			c.announced('b', seeks)
			if answered := slices.Contains(c.said, "announce answer to b"); answered != (!shortLived && !linked) {
				t.Errorf("short-lived: %v, linked: %v: %q", shortLived, linked, c.said)
			}
		}
	}
}

func TestASeekerIsAnsweredAgainAtOnceOnlyIfItsHostHasDialled(t *testing.T) {
	for _, caller := range []byte("bc") {
		c := newTalk(t)
		c.announced('b', seeks)
		c.says(c.serves(caller), closing(wire.ReasonGoodbye))
		c.announced('b', seeks)
		if answered := slices.Contains(c.said, "announce answer to b"); answered != (caller == 'b') {
			t.Errorf("after a dial of %c: %q", caller, c.said)
		}
	}
}

func TestAShortLivedPeerRefersEveryCaller(t *testing.T) {
	for _, p := range []wire.Purpose{wire.PurposeLink, wire.PurposeUrgent} {
		c := newTalk(t, func(c *Config) { c.ShortLived = true })
		c.says(c.accept('b'), hello('b', purpose(p)))
		c.wantAmong("it takes no link", "1 REFER full")
	}
}

func TestAnAnnouncementRenamesAnAddressUnlessItIsLinked(t *testing.T) {
	for _, linked := range []bool{false, true} {
		c := newTalk(t)
		c.announced('b')
		if linked {
			c.dials('b', 1)
		}
		c.announced('b', func(a *wire.Announcement) { a.ID = id('c') })
		if renamed := c.o.at(host('b')).id == id('c'); renamed == linked {
			t.Errorf("linked: %v, renamed: %v", linked, renamed)
		}
	}
}

func TestOnlyTheGoodbyeOfADistantRootEndsItsRule(t *testing.T) {
	for _, root := range []byte("ab") {
		for _, leaver := range []byte("abc") {
			c := newTalk(t)
			c.dials('b', 1)
			c.says(1, beacon(root, 1))
			c.announced(leaver, func(a *wire.Announcement) { a.Leaving = true })
			if ended := c.o.root.id != id(root); ended != (root == 'a' && leaver == 'a') {
				t.Errorf("the goodbye of %c ends the rule of %c: %v", leaver, root, ended)
			}
		}
	}
}

func TestAPeerIsApartIfItsRootDiffersOrIsTwoBeaconsAway(t *testing.T) {
	c := newTalk(t)
	c.dials('b', 1)
	c.says(1, beacon('a', 5))
	for _, root := range []byte("ac") {
		for seq := range uint64(10) {
			together := root == 'a' && 4 <= seq && seq <= 6
			if c.o.apartFrom(&wire.Hello{Root: id(root), RootSeq: seq}) == together {
				t.Errorf("beacon %d of %c is apart: %v", seq, root, together)
			}
		}
	}
}

func TestTheOldestSenderMakesRoomOnceItHasHadItsTurn(t *testing.T) {
	c := newTalk(t)
	var conns []wire.Conn
	connect := func() {
		c.said = nil
		conn := c.accept('b')
		c.says(conn, hello('b', with(wire.Slots{}), func(h *wire.Hello) { h.ID = wire.ID(fmt.Sprintf("%032x", conn)) }))
		conns = append(conns, conn)
	}
	for range maxSenders + 1 {
		connect()
	}
	c.wantAmong("the newest is refused", fmt.Sprint(conns[maxSenders], " REFER full"))
	c.alive(senderTurn, conns...)
	connect()
	c.wantAmong("the oldest makes room", "1 REFER full")
	if got := c.o.Stats().Limits["senders"]; got != 2 {
		t.Errorf("the limit is counted %d times, want 2", got)
	}
}

// The simulations rely on Check, so it must be able to fail.
func TestCheckFindsEachTableThatExceedsItsBound(t *testing.T) {
	addConn := func(c conn) func(*Overlay) {
		return func(o *Overlay) { o.conns = append(o.conns, &c) }
	}
	addPeer := func(joined bool) func(*Overlay) {
		return func(o *Overlay) {
			addr := netip.AddrPortFrom(host('b').Addr(), uint16(len(o.peers)))
			o.peers = append(o.peers, &peer{addr: addr, joined: joined})
		}
	}
	for table, test := range map[string]struct {
		bound int
		grow  func(*Overlay)
	}{
		"handshakes": {maxPending + 1, addConn(conn{state: accepted})},
		"senders":    {maxSenders, addConn(conn{state: serving})},
		"dial-backs": {maxDialBacks, addConn(conn{state: dialling, out: true, purpose: wire.PurposeVerify})},
		"dials":      {maxDialing, addConn(conn{state: dialling, out: true, purpose: wire.PurposeLink})},
		"links":      {0, addConn(conn{state: up})},
		"candidates": {maxPassive, addPeer(false)},
		"join list":  {maxJoin, addPeer(true)},
	} {
		o := newTalk(t).o
		for range test.bound {
			test.grow(o)
		}
		if err := o.Check(); err != nil {
			t.Errorf("%s at the bound: %v", table, err)
		}
		test.grow(o)
		if o.Check() == nil {
			t.Errorf("%s beyond the bound pass", table)
		}
	}
}
