package plumtree

import (
	"slices"
	"testing"
	"time"
)

func retainFor(d time.Duration) func(*Config) { return func(c *Config) { c.Retain = d } }

// beyondAHole returns a tree that has a1 and a4, and awaits the two between, as its neighbors do.
func beyondAHole(t *testing.T) *talk {
	c := newTalk(t, 2, retainFor(24*time.Hour))
	c.msg(1, 'a', 1, 0)
	c.say(1, "FLOOR 0s a.3")
	c.say(2, "FLOOR 0s a.3")
	c.wait(gapPatience)
	c.msg(1, 'a', 4, 0)
	c.said = nil
	return c
}

func TestTheWaitForAHoleEndsAfterTenMinutes(t *testing.T) {
	c := beyondAHole(t)
	c.wait(maxWait - time.Second)
	if c.saw("lost") || c.saw("deliver") {
		t.Fatalf("the wait ended early: %q", c.said)
	}
	c.wait(2 * time.Second)
	if !slices.Contains(c.said, "lost 2 to 3") || !slices.Contains(c.said, "deliver a4") {
		t.Errorf("the missing ones should be counted, and the later one delivered: %q", c.said)
	}
	if s := c.tree.Stats(); s.Lost != 2 || s.Missing != 0 {
		t.Errorf("lost %d and missing %d, want 2 and 0", s.Lost, s.Missing)
	}
}

func TestTheWaitForALastMessageEndsAfterTenMinutes(t *testing.T) {
	c := newTalk(t, 1, retainFor(24*time.Hour))
	c.msg(1, 'a', 1, 0)
	c.say(1, "FLOOR 0s a.3")
	c.wait(maxWait - time.Second)
	if s := c.tree.Stats(); s.Lost != 0 || s.Missing != 2 {
		t.Fatalf("lost %d and missing %d, want 0 and 2", s.Lost, s.Missing)
	}
	c.wait(maxWait / 4)
	if s := c.tree.Stats(); s.Lost != 2 || s.Missing != 0 {
		t.Errorf("lost %d and missing %d, want 2 and 0", s.Lost, s.Missing)
	}
}

func TestAMessageBeyondAHoleOutlivesItsFirstHolder(t *testing.T) {
	c := beyondAHole(t)
	c.down(1)
	c.up(3, time.Hour)
	c.say(3, "IHAVE a.1")
	c.say(3, "IHAVE")
	c.say(3, "FOLLOW")
	c.wait(time.Millisecond)
	if !c.saw("3 FLOOR a.3") || !c.saw("3 MSG a4") {
		t.Errorf("a new neighbor should get what lies beyond the hole: %q", c.said)
	}
}

func TestAFloorAloneDoesNotMoveTheMarkAtOnce(t *testing.T) {
	c := newTalk(t, 2)
	c.msg(1, 'a', 1, 0)
	c.say(1, "FLOOR 0s a.3")
	c.msg(1, 'a', 4, 0)
	c.said = nil
	c.msg(2, 'a', 2, 0)
	if !c.saw("deliver a2") {
		t.Errorf("the next message from another neighbor should be delivered: %q", c.said)
	}
}

func TestWhatFollowsAHoleIsDeliveredBeforeItExpires(t *testing.T) {
	c := newTalk(t, 1, retainFor(5*time.Second))
	c.msg(1, 'a', 1, 0)
	c.say(1, "FLOOR 0s a.3")
	c.wait(gapPatience)
	c.msg(1, 'a', 4, gapPatience)
	c.wait(time.Minute)
	if !slices.Contains(c.said, "lost 2 to 3") || !slices.Contains(c.said, "deliver a4") {
		t.Errorf("the missing ones should be counted, and the later one delivered: %q", c.said)
	}
}
