package plumtree

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

// lacks has a link answer the next request for history with these frames.
func (c *talk) lacks(link int, frames ...string) {
	c.t.Helper()
	c.asks(link)
	for _, f := range frames {
		c.say(link, f)
	}
	c.more(link, false)
}

// asks waits until a link is asked for history, and returns the marks. Other links have nothing.
func (c *talk) asks(link int) string {
	c.t.Helper()
	for range 2000 {
		if l := c.tree.backfill.from; l != nil && int(l.conn) != link {
			c.more(int(l.conn), false)
		} else if l == nil {
			c.wait(time.Millisecond)
		} else {
			for _, s := range slices.Backward(c.said) {
				if marks, ok := strings.CutPrefix(s, fmt.Sprint(link, " HISTORY ")); ok {
					return marks
				}
			}
		}
	}
	c.t.Fatalf("link %d is not asked: %q", link, c.said)
	return ""
}

// delivered is what was delivered since the last want.
func (c *talk) delivered() string {
	var list []string
	for _, s := range c.said {
		if text, ok := strings.CutPrefix(s, "deliver "); ok {
			list = append(list, text)
		}
	}
	return strings.Join(list, " ")
}

// holed has messages 1, 2 and 5 of origin a, and is owed all. Link 1 brought 5, and link 2 the others.
func holed(t *testing.T) *talk {
	c := newTalk(t, 2)
	c.say(1, "SKIP 5s a.4")
	c.msg(1, 'a', 5, 0)
	c.lacks(1, "FLOOR 5s a.4")
	c.lacks(2, "IHAVE a.2")
	if got := c.asks(2); got != "a.2" {
		t.Fatalf("it asks for %s, and the neighbor has a.2", got)
	}
	c.old(2, 'a', 2, 6*time.Second)
	c.old(2, 'a', 1, 7*time.Second)
	c.more(2, false)
	return c
}

// The holders of messages 3 and 4 are dead, or cut off. What lies before them does not wait.
func TestHistoryPassesAHole(t *testing.T) {
	c := holed(t)
	if s := c.tree.Stats(); c.delivered() != "a1 a2" || s.Missing != 2 || s.Awaited != 2 {
		t.Fatalf("it delivers %q: %+v", c.delivered(), s)
	}
	t.Run("the hole is filled", func(t *testing.T) {
		c := holed(t)
		c.wait(time.Minute)
		if got := c.asks(2); got != "a.4" {
			t.Fatalf("it asks for %s", got)
		}
		c.old(2, 'a', 4, 65*time.Second)
		c.old(2, 'a', 3, 65*time.Second)
		c.more(2, false)
		if s := c.tree.Stats(); c.delivered() != "a1 a2 a3 a4 a5" || s.Missing+s.Awaited+s.Lost > 0 || !c.done {
			t.Errorf("it delivers %q: %+v", c.delivered(), s)
		}
	})
	t.Run("the hole is given up", func(t *testing.T) {
		c := holed(t)
		c.say(1, "GAP 5s a.4")
		c.lacks(2, "GAP 5s a.4")
		if s := c.tree.Stats(); c.delivered() != "a1 a2 a5" || !c.saw("lost 3 to 4") || s.Lost != 2 {
			t.Errorf("it says %q: %+v", c.said, s)
		}
	})
}

// A peer with a hole serves those that have less, and those that have only the later messages.
func TestHistoryPassesThroughAHole(t *testing.T) {
	c := holed(t)
	c.said = nil
	c.say(1, "HISTORY a.4")
	c.say(1, "HISTORY")
	c.want("it says what it has below", "1 FLOOR a.4", "1 IHAVE a.2", "1 MORE false")
	c.say(1, "GRAFT a.1")
	c.want("it pushes up to the hole", "1 MSG a2", "1 FLOOR a.4", "1 MSG a5")
	c.old(2, 'a', 4, 5*time.Second)
	c.old(2, 'a', 3, 5*time.Second)
	if c.wait(ihaveDelayMax); !c.saw("1 GAP a.0") {
		t.Fatalf("it does not take its FLOOR back: %q", c.said)
	}
	c.said = nil
	c.say(1, "GRAFT a.1")
	if got, want := strings.Join(c.said, ", "), "1 MSG a2, 1 MSG a3, 1 MSG a4, 1 MSG a5"; got != want {
		t.Errorf("3 and 4 lie before 2 in the log, and come in their turn:\n got %s\nwant %s", got, want)
	}
}

// A neighbor that was told of the hole hears of what has come below it, without asking again.
func TestWhatCameBelowAHoleIsAnnounced(t *testing.T) {
	c := newTalk(t, 2)
	c.msg(1, 'a', 9, 0)
	c.say(2, "GRAFT a.4")
	c.wait(graftPatience)
	c.old(1, 'a', 5, time.Second)
	if c.wait(ihaveDelayMax); !c.saw("2 FLOOR a.4") || !c.saw("2 IHAVE a.5") {
		t.Errorf("it says %q", c.said)
	}
}

// What fills a hole is handed on, too. The log is so long that one turn of the cursor does not get through it.
func TestLeavingHandsOnWhatFilledAHole(t *testing.T) {
	const last = 3 * sliceBytes / 4
	c := newTalk(t, 1, func(c *Config) { c.RetainBytes = 64 << 20 })
	c.msg(1, 'a', last, 0)
	c.wait(graftPatience)
	for seq := uint64(last / 2); seq > 0; seq-- {
		c.old(1, 'a', seq, 90*time.Second)
	}
	for seq := uint64(last - 1); seq > last/2; seq-- {
		c.old(1, 'a', seq, 90*time.Second)
	}
	c.up(2, time.Hour)
	c.say(2, "IHAVE a.1")
	c.say(2, "IHAVE")
	c.bytes(2, wire.AppendDone(nil, true))
	c.full(2, true)
	c.tree.Leaving(c.now)
	for seq := range uint64(last) { // which it does not answer for
		c.msg(1, 'b', seq+1, 0)
	}
	c.down(1)
	c.tree.Full(c.now, 2, false)
	for range 1000 {
		c.tree.Effects()
		asks := c.tree.Unasked() == 2
		c.tree.Asked(2)
		c.tree.Answered(2, true)
		if sent := c.tree.link(2).views[c.tree.byName[letter('a')].Slot].sent; sent < last && (asks || c.tree.HandedOn()) {
			t.Fatalf("it has sent %d of %d, and takes that for all", sent, last)
		}
		c.now = c.now.Add(time.Millisecond)
		c.tree.Advance(c.now)
	}
	if !c.tree.HandedOn() {
		t.Error("it never hands on")
	}
}

// What a neighbor has below its own hole is fetched, even if the publisher never pauses.
func TestHoleOfABusyPublisher(t *testing.T) {
	c := newcomer(t, "90s")
	c.lacks(1, "FLOOR 90s a.3", "IHAVE a.2")
	for seq := uint64(5); !c.saw("1 HISTORY a.2"); seq++ {
		if seq == 100 {
			t.Fatalf("it never asks below the hole: %q", c.said)
		}
		c.msg(1, 'a', seq, 0)
		c.wait(splitAfter / 4)
	}
}

// The oldest messages of a publisher have expired. Readers go on, though a later hole is still awaited.
func TestHolesAreGivenUpOneByOne(t *testing.T) {
	c := newTalk(t, 2, func(c *Config) { c.History = true })
	c.msg(1, 'a', 5, 0)
	c.wait(graftPatience)
	c.old(2, 'a', 3, 90*time.Second)
	c.old(2, 'a', 2, 91*time.Second)
	c.say(1, "FLOOR 0s a.4")
	c.say(2, "GAP 11m a.1")
	if c.wait(time.Minute); c.delivered() != "a2 a3" || c.tree.Stats().Awaited != 1 {
		t.Errorf("it delivers %q: %+v", c.delivered(), c.tree.Stats())
	}
}

// History that comes in the wrong order would cost every later newcomer one pass through the log for each message.
func TestHistoryInTheWrongOrder(t *testing.T) {
	c := newTalk(t, 1)
	c.msg(1, 'a', 1000, 0)
	c.wait(graftPatience)
	for seq := uint64(1); seq < 999; seq++ {
		c.old(1, 'a', seq, 90*time.Second)
	}
	if s := c.tree.Stats(); s.History != 32 || s.Limits["history"] != 998-32 || s.Limits["splits"] != 1 {
		t.Errorf("got %+v", s)
	}
}

// The answer about a lower hole does not take back the FLOOR of a higher one, or the far side would graft for ever.
func TestLowerHoleIsNoFloor(t *testing.T) {
	c := newTalk(t, 1)
	c.msg(1, 'a', 9, 0)
	c.wait(graftPatience)
	c.old(1, 'a', 5, time.Second)
	c.said = nil
	c.say(1, "HISTORY a.3")
	c.say(1, "HISTORY")
	c.want("it has nothing below", "1 MORE false")
}

// A neighbor that lacks the message is asked once. Its answer may be a lower FLOOR or GAP, which makes us graft each time.
func TestNeighborThatLacksIsAskedOnce(t *testing.T) {
	c := newcomer(t, "5s")
	c.lacks(1, "FLOOR 5s a.3")
	c.said = nil
	if c.wait(10 * time.Second); c.saw("1 HISTORY") {
		t.Errorf("it says %q", c.said)
	}
	if c.say(1, "IHAVE a.2"); c.asks(1) != "a.2" {
		t.Fatalf("it does not ask for what is announced: %q", c.said)
	}
	c.old(1, 'a', 2, 20*time.Second)
	if c.more(1, false); c.asks(1) != "a.1" {
		t.Fatalf("it does not go on: %q", c.said)
	}
	c.more(1, false)
	c.said = nil
	if c.wait(10 * time.Second); c.saw("1 HISTORY") {
		t.Errorf("in the end it says %q", c.said)
	}
}

// One neighbor's GAP does not make a peer give up what another has below the hole.
func TestLiarAtAHole(t *testing.T) {
	c := newTalk(t, 2)
	c.say(2, "IHAVE a.2")
	c.msg(1, 'a', 5, 0)
	c.say(1, "GAP 5s a.4")
	c.wait(5 * time.Second)
	c.old(2, 'a', 2, 6*time.Second)
	c.old(2, 'a', 1, 7*time.Second)
	if c.more(2, false); c.asks(2) != "a.4" || c.delivered() != "a1 a2" {
		t.Errorf("it says %q", c.said)
	}
}
