package plumtree

import (
	"testing"
	"time"
)

// newSlowLeaf has link 1 to its parent, the lazy link 2, and message a1.
func newSlowLeaf(t *testing.T) *talk {
	c := newTalk(t, 2)
	c.follow(1)
	c.say(2, "PRUNE")
	c.wait(time.Second)
	c.msg(1, 'a', 1, 0)
	c.wait(time.Second)
	c.said = nil
	return c
}

// congested lets time pass while the overlay says that the line is full.
func (c *talk) congested(d time.Duration) {
	for ; d > 0; d -= time.Second {
		c.tree.Congested(c.now)
		c.wait(time.Second)
	}
}

func (c *talk) wantSaw(why, prefix string, want bool) {
	c.t.Helper()
	if c.saw(prefix) != want {
		c.t.Fatalf("%s: it says %q; want %q among that: %v", why, c.said, prefix, want)
	}
	c.said = nil
}

func TestAFullLineGraftsNoSecondSourceForAMinute(t *testing.T) {
	c := newSlowLeaf(t)
	c.congested(time.Second)
	c.say(2, "IHAVE a.9")
	c.congested(maxHeld - time.Second)
	c.wantSaw("the messages are only queued", "2 GRAFT", false)
	c.congested(2 * time.Second)
	c.wantSaw("the parent may be lying", "2 GRAFT", true)
}

func TestADroppedMessageIsGraftedOnAFullLineToo(t *testing.T) {
	c := newSlowLeaf(t)
	c.congested(time.Second)
	c.msg(1, 'a', 3, 0)
	c.congested(3 * time.Second)
	c.wantSaw("no queue brings it again", "1 GRAFT a.1", true)
}

func TestOnAFullLineMessagesAfterAGapAreTakenIfTheyAreKnownToExist(t *testing.T) {
	for _, x := range []struct {
		name      string
		congested time.Duration
		announced string
		mark      uint64
	}{
		{"a second neighbor has it", time.Second, "IHAVE a.9", 6},
		{"it may be forged", time.Second, "IHAVE a.5", 1},
		{"the line is free", 0, "IHAVE a.9", 1},
	} {
		c := newSlowLeaf(t)
		c.congested(x.congested)
		c.say(2, x.announced)
		c.say(1, "GAP 0s a.5")
		c.msg(1, 'a', 6, 0)
		if got := c.tree.byName[letter('a')].Upto; got != x.mark {
			t.Fatalf("%s: the mark is %d, want %d", x.name, got, x.mark)
		}
		if x.mark == 1 {
			continue
		}
		c.congested(time.Second)
		c.wantSaw("only the missing ones are asked for", "2 HISTORY a.5", true)
		for seq := uint64(5); seq > 1; seq-- {
			c.old(2, 'a', seq, time.Second)
		}
		if stats := c.tree.Stats(); c.last['a'] != 6 || stats.Lost > 0 {
			t.Errorf("the reader has come to %d, and %d are lost", c.last['a'], stats.Lost)
		}
	}
}

func TestAFullLineReportsDuplicates(t *testing.T) {
	c := newSlowLeaf(t)
	c.msg(2, 'a', 1, 0)
	if !c.tree.Congested(c.now) {
		t.Error("a duplicate is not reported")
	}
	if c.tree.Congested(c.now.Add(congestedFor)) {
		t.Error("an old duplicate is reported")
	}
	c.wait(2 * congestedFor)
	c.say(2, "GRAFT a.0")
	if !c.tree.Congested(c.now) {
		t.Error("a graft of a lazy link does not count as duplicates")
	}
}
