package plumtree

import (
	"testing"
	"time"
)

func (c *talk) mustPublish(text string) {
	c.t.Helper()
	if err := c.publish(text); err != nil {
		c.t.Fatalf("%q is not published: %v", text, err)
	}
}

// situation returns a tree with the parent link 1, the child link 2 and the lazy link 3. All have the first messages of a,
// which are a second old.
func situation(t *testing.T, messages uint64) *talk {
	c := newTalk(t, 0)
	for link := 1; link <= 3; link++ {
		c.up(link, time.Hour)
		c.say(link, "IHAVE")
	}
	c.follow(1)
	c.say(2, "FOLLOW")
	c.wait(time.Second)
	for seq := range messages {
		c.msg(1, 'a', seq+1, 0)
	}
	c.wait(time.Second)
	c.said = nil
	return c
}

// These are situations whose outcome follows from the rules at the head of each machine's file, and from nothing else. If one
// changes, so must a rule.
func TestTheRulesPredictWhatIsSent(t *testing.T) {
	const moment = 10 * time.Millisecond
	t.Run("a message is pushed, and announced on the lazy link", func(t *testing.T) {
		c := situation(t, 0)
		c.msg(1, 'a', 1, 0)
		c.wait(moment)
		c.want("", "deliver a1", "2 MSG a1", "3 IHAVE a.1")
	})
	t.Run("an announced message is grafted, passed on as a detour, and pruned", func(t *testing.T) {
		c := situation(t, 1)
		c.say(3, "IHAVE a.2")
		c.wait(moment)
		c.want("graft", "3 GRAFT a.1")
		c.msg(3, 'a', 2, 0)
		c.want("detour", "deliver a2", "1 IHAVE a.2", "1 MSG a2", "2 IHAVE a.2", "2 MSG a2")
		c.msg(1, 'a', 2, 0)
		c.want("prune", "3 PRUNE")
	})
	t.Run("a graft is served once", func(t *testing.T) {
		c := situation(t, 3)
		c.say(3, "GRAFT a.1")
		c.want("what it lacks", "3 MSG a2", "3 MSG a3")
		c.wait(600 * time.Millisecond)
		c.msg(1, 'a', 4, 0)
		c.wait(moment)
		c.want("and no more", "deliver a4", "2 MSG a4", "3 IHAVE a.4")
	})
	t.Run("a new parent is followed, and the former one pruned", func(t *testing.T) {
		c := situation(t, 0)
		c.follow(3)
		c.wait(moment)
		c.want("", "1 PRUNE", "3 FOLLOW")
	})
	t.Run("what came before the first message is history", func(t *testing.T) {
		c := situation(t, 0)
		c.say(1, "SKIP 5m a.5")
		c.msg(1, 'a', 6, 0)
		c.wait(time.Millisecond)
		c.want("", "deliver a6", "2 SKIP a.5", "2 MSG a6", "1 HISTORY a.5", "1 HISTORY")
	})
	t.Run("a hold goes on over the tree", func(t *testing.T) {
		c := situation(t, 0)
		c.hold(2, 31)
		c.want("", "1 HOLD 30")
	})
	t.Run("what follows a floor is taken after a second, and not delivered", func(t *testing.T) {
		c := situation(t, 1)
		c.say(3, "IHAVE a.1")
		c.say(1, "FLOOR 0s a.3")
		c.msg(1, 'a', 4, 0)
		c.wait(moment)
		c.want("the rumor", "2 SKIP a.3", "3 SKIP a.3")
		c.wait(2 * time.Second)
		if !c.saw("1 GRAFT a.1") {
			t.Errorf("the dropped message is not asked for: %q", c.said)
		}
		c.said = nil
		c.msg(1, 'a', 4, 0)
		c.want("", "2 FLOOR a.3", "2 IHAVE a.4", "2 MSG a4", "2 HISTORY a.3", "2 HISTORY")
	})
}
