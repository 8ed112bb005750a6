package plumtree

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestEagerPush(t *testing.T) {
	c := newTalk(t, 3)
	c.msg(1, 'a', 1, 0)
	c.want("a new message is delivered, and goes on to the others", "deliver a1", "2 MSG a1", "3 MSG a1")
	c.mustPublish("hello")
	c.want("our own goes to all", "1 MSG hello", "2 MSG hello", "3 MSG hello")
	c.wait(time.Second)
	c.want("eager links need no marks")
}

// The links by which peers reach the root are a tree, and only they carry messages.
func TestTree(t *testing.T) {
	c := newTalk(t, 3)
	c.say(2, "PRUNE")
	c.say(3, "PRUNE")
	c.mustPublish("one")
	c.want("a neighbor whose way is over us gets what is new", "1 MSG one")
	c.wait(2 * ihaveDelayMax)
	c.want("the others get marks", "2 IHAVE s.1", "3 IHAVE s.1")
	c.follow(2)
	c.want("our way to the root is told so", "2 FOLLOW")
	c.wait(ihaveDelayMin)
	c.want("it answers with what it has, and gets what it lacks", "2 MSG one")
	c.mustPublish("two")
	c.want("and what is new", "1 MSG two", "2 MSG two")
	c.follow(3)
	c.wait(ihaveDelayMin)
	c.want("another way takes the place of the first", "2 PRUNE", "3 IHAVE s.2", "3 FOLLOW", "3 MSG one", "3 MSG two")
	c.say(3, "PRUNE")
	c.mustPublish("three")
	c.want("it is our way, whatever its far side wants", "1 MSG three", "3 MSG three")
}

func TestGraftTwice(t *testing.T) {
	c := newTalk(t, 2)
	c.say(2, "PRUNE")
	c.mustPublish("one")
	c.mustPublish("two")
	c.wait(2 * ihaveDelayMax)
	c.want("a link that is not in the tree gets marks", "1 MSG one", "1 MSG two", "2 IHAVE s.2")
	c.say(2, "GRAFT s.1")
	c.want("a graft brings what comes after its mark", "2 MSG two")
	c.mustPublish("three")
	c.wait(2 * ihaveDelayMax)
	c.want("and no more", "1 MSG three", "2 IHAVE s.3")
	c.say(2, "GRAFT s.2")
	c.want("a second one", "2 MSG three")
	c.mustPublish("four")
	c.want("brings what is new, too", "1 MSG four", "2 MSG four")
	c.say(2, "PRUNE")
	c.mustPublish("five")
	c.wait(2 * ihaveDelayMax)
	c.want("until it is pruned", "1 MSG five", "2 IHAVE s.5")
}

func TestNewLink(t *testing.T) {
	c := newTalk(t, 1)
	for range 3 {
		c.mustPublish("x")
	}
	c.msg(1, 'a', 1, 0)
	c.said = nil
	c.up(2, time.Hour)
	c.want("it is told all marks", "2 IHAVE s.3 a.1", "2 IHAVE")
	c.follow(2)
	c.mustPublish("new")
	c.want("it gets nothing before it has said what it has", "1 MSG new")
	c.say(2, "IHAVE s.2 b.5")
	c.say(2, "IHAVE")
	c.wait(ihaveDelayMin)
	c.want("then we follow, ask for what we lack, and push what it lacks",
		"2 IHAVE s.4", "2 GRAFT b.0", "2 FOLLOW", "2 MSG x", "2 MSG a1", "2 MSG new")
}

// What is evicted from the log is said to be gone.
func TestGapIsSaid(t *testing.T) {
	c := newTalk(t, 1, func(c *Config) { c.RetainBytes = 8 << 10 })
	big := string(make([]byte, 3000))
	for range 8 {
		c.mustPublish(big)
	}
	c.said = nil
	c.say(1, "GRAFT s.1")
	if len(c.said) < 2 || c.said[0] != "1 GAP s.6" {
		t.Fatalf("got %.40q, want a gap and what is left", c.said)
	}
}

// While a neighbor cannot keep up, we publish slowly, and tell the others to do the same.
func TestSlowLink(t *testing.T) {
	c := newTalk(t, 2)
	c.tree.log.Limit = 1 << 20
	c.full(1, true)
	text := strings.Repeat("x", 1000)
	second := func() (published int) {
		for range 1000 {
			for range 10 {
				if c.publish(text) == nil {
					published++
				}
			}
			c.wait(time.Millisecond)
		}
		return published
	}
	second()
	if !slices.Contains(c.said, "2 HOLD 31") {
		t.Error("the other one was not told")
	}
	if n, want := second(), holdRate/len(text); n < want*8/10 || n > want {
		t.Errorf("%d messages in a second, want about %d", n, want)
	}
	c.full(1, false)
	c.wait(time.Second)
	c.said = nil
	if n := second(); n != 10000 {
		t.Errorf("it has caught up, and we publish %d of 10000 messages", n)
	}
}

// A detour shows all the way down the tree, for one IHAVE, however many messages made it.
func TestDetourIsPassedOn(t *testing.T) {
	c := newTalk(t, 2)
	c.msg(1, 'a', 1, 0)
	c.want("a message of the tree", "deliver a1", "2 MSG a1")
	c.full(2, true)
	c.say(1, "IHAVE a.3")
	c.msg(1, 'a', 2, 0)
	c.msg(1, 'a', 3, 0)
	c.msg(1, 'b', 1, 0)
	c.full(2, false)
	c.want("two that were announced, and one that was not", "deliver a2", "deliver a3", "deliver b1",
		"2 IHAVE a.3", "2 MSG a2", "2 MSG a3", "2 MSG b1")
	c.msg(1, 'a', 4, 0)
	c.want("the tree works again", "deliver a4", "2 MSG a4")
	c.say(1, "IHAVE c.1")
	c.msg(1, 'c', 1, time.Second)
	c.want("a catch-up is not announced, or a slow link would be grafted for it", "deliver c1", "2 MSG c1")
}

func TestAGraftThatCrossesTheCatchUpDoesNotRepeatIt(t *testing.T) {
	c := newTalk(t, 0)
	if err := c.publish("s1"); err != nil {
		t.Fatal(err)
	}
	c.up(1, time.Hour)
	c.follow(1)
	c.say(1, "IHAVE")
	c.wait(settleFor)
	c.wantSaw("the link is eager", "1 MSG s1", true)
	c.say(1, "GRAFT s.0")
	c.wait(graftPatience)
	c.wantSaw("the message is on its way", "1 MSG s1", false)
	c.say(1, "GRAFT s.0")
	c.wait(settleFor)
	c.wantSaw("it has not come", "1 MSG s1", true)
}
