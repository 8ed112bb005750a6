package plumtree

import (
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

func TestSecondCopy(t *testing.T) {
	c := newTalk(t, 3)
	c.msg(1, 'a', 1, 0)
	c.want("the first copy", "deliver a1", "2 MSG a1", "3 MSG a1")
	c.msg(2, 'a', 1, 0)
	c.want("the second is counted")
	if s := c.tree.Stats(); s.Duplicates != 1 {
		t.Errorf("%d duplicates", s.Duplicates)
	}
}

func TestMarksMeet(t *testing.T) {
	c := newTalk(t, 2)
	c.say(2, "PRUNE")
	c.msg(1, 'a', 1, 0)
	c.say(2, "IHAVE a.1")
	c.want("the message", "deliver a1")
	c.wait(time.Second)
	c.want("a neighbor that announced as much is told nothing")
}

func TestGraft(t *testing.T) {
	c := newTalk(t, 3)
	c.msg(1, 'a', 1, 0)
	c.want("the first", "deliver a1", "2 MSG a1", "3 MSG a1")
	c.say(2, "IHAVE a.3")
	c.wait(graftDelayMin - time.Millisecond)
	c.want("what was announced may be on its way")
	c.wait(graftDelayMin)
	c.want("what does not come is grafted", "2 GRAFT a.1")
	c.say(3, "IHAVE a.3")
	c.wait(graftPatience / 2)
	c.want("one graft at a time")
	c.wait(graftPatience)
	c.want("if nothing comes, the next is grafted", "3 GRAFT a.1")
	c.msg(3, 'a', 2, 0)
	c.msg(3, 'a', 3, 0)
	c.want("the messages go on, announced since they made a detour", "deliver a2", "deliver a3",
		"1 IHAVE a.2", "1 MSG a2", "1 IHAVE a.3", "1 MSG a3")
	c.wait(time.Minute)
	c.want("nothing is missing, and the neighbor that only announced learns that", "2 IHAVE a.3")
}

// Whoever is grafted would send all that it has and we had not, when it last heard of us.
func TestGraftTellsWhatWeHave(t *testing.T) {
	c := newTalk(t, 2)
	c.say(2, "PRUNE")
	c.say(2, "IHAVE a.1")
	c.msg(1, 'a', 1, 0)
	c.wait(2 * ihaveDelayMax)
	c.want("it has that, and need not hear that we have it", "deliver a1")
	c.say(2, "IHAVE b.1")
	c.wait(2 * graftDelayMin)
	c.want("until we ask it for something", "2 IHAVE a.1", "2 GRAFT b.0")
}

func TestLossGraftsAtOnce(t *testing.T) {
	c := newTalk(t, 3)
	c.msg(1, 'a', 1, 0)
	c.want("the first", "deliver a1", "2 MSG a1", "3 MSG a1")
	c.say(2, "IHAVE a.5")
	c.down(1)
	c.follow(2)
	c.want("the new way to the root is asked at once", "2 GRAFT a.1", "2 FOLLOW")
}

func TestOrder(t *testing.T) {
	c := newTalk(t, 2)
	c.msg(1, 'a', 1, 0)
	c.want("the first", "deliver a1", "2 MSG a1")
	c.msg(1, 'a', 3, 0)
	c.want("a message without the one before it is neither delivered nor relayed")
	c.wait(2 * graftDelayMin)
	c.want("it is asked for again, behind that", "1 GRAFT a.1")
	c.msg(1, 'a', 2, 0)
	c.msg(1, 'a', 3, 0)
	c.want("both come in order", "deliver a2", "deliver a3", "2 MSG a2", "2 MSG a3", "2 IHAVE a.2", "2 IHAVE a.3")
}

// A gap is messages that nobody keeps any more. One neighbor's word is not enough to give them up.
func TestGap(t *testing.T) {
	c := newTalk(t, 3)
	c.msg(1, 'a', 1, 0)
	c.said = nil
	c.say(1, "GAP 1s a.5")
	c.msg(1, 'a', 6, 0)
	c.want("what one neighbor says is gone may be had from another")
	c.say(2, "GAP 1s a.5")
	c.want("two say so, and still a third may have it")
	c.msg(2, 'a', 6, 0)
	c.want("we go on behind the gap, and say so", "lost 2 to 5", "deliver a6", "3 GAP a.5", "3 MSG a6")
}

func TestGapOfOne(t *testing.T) {
	c := newTalk(t, 1)
	c.msg(1, 'a', 1, 0)
	c.say(1, "GAP 1s a.5")
	c.msg(1, 'a', 6, 0)
	c.wait(gapPatience / 2)
	c.want("the first, and what its only neighbor says is gone", "deliver a1")
	c.wait(gapPatience/2 + graftPatience/2)
	c.want("a gap that nobody denies is given up after a while", "1 GRAFT a.1")
	c.say(1, "GAP 1s a.5")
	c.msg(1, 'a', 6, 0)
	c.want("then it goes on", "lost 2 to 5", "deliver a6")
}

// What was given up may come after all, and the rest be given up again. Only what never comes is lost.
func TestLostIsCountedOnce(t *testing.T) {
	c := newTalk(t, 3)
	for range 2 {
		c.say(1, "GAP 1s a.5")
		c.say(2, "GAP 1s a.5")
		c.msg(3, 'a', 1, time.Second)
		c.msg(3, 'a', 2, time.Second)
	}
	c.msg(1, 'a', 6, 0)
	if lost := c.tree.Stats().Lost; lost != 3 {
		t.Errorf("%d messages are lost, and not 3", lost)
	}
}

// Where much is said the gap grows while we wait. That is no reason to begin to wait anew.
func TestGapThatGrows(t *testing.T) {
	c := newTalk(t, 1)
	c.msg(1, 'a', 1, 0)
	c.say(1, "GAP 1s a.5")
	c.msg(1, 'a', 6, 0)
	c.wait(gapPatience + time.Second)
	c.said = nil
	c.say(1, "GAP 1s a.9")
	c.msg(1, 'a', 10, 0)
	c.want("it goes on behind the gap", "lost 2 to 9", "deliver a10")
}

// As it does after a loss, a neighbor says GRAFT and FOLLOW. It must hear at once what we have, or it pushes that.
func TestFollowAfterGraft(t *testing.T) {
	c := newTalk(t, 3)
	c.say(2, "PRUNE")
	c.say(2, "IHAVE a.1")
	c.msg(1, 'a', 1, 0)
	c.msg(1, 'b', 1, 0)
	c.wait(time.Second)
	c.said = nil
	c.say(2, "GRAFT b.0")
	c.say(2, "FOLLOW")
	if !slices.ContainsFunc(c.said, func(s string) bool { return strings.HasPrefix(s, "2 IHAVE") && strings.Contains(s, "a.1") }) {
		t.Errorf("it is not told: %q", c.said)
	}
}

// The way to the root goes silent for three seconds, and the only other neighbor answers later than we are patient. A
// second copy from there is no reason to prune it.
func TestGraftOfAFarNeighbor(t *testing.T) {
	n := newNetwork(t, 1)
	x, b, p := n.start(), n.start(), n.start()
	n.join(x, b)
	n.delay = func() time.Duration { return 120 * time.Millisecond }
	other, _ := n.join(b, p)
	other.mark = 256 << 10
	n.delay = func() time.Duration { return time.Millisecond }
	way, _ := n.join(x, p)
	n.run(2 * time.Second)
	var slowest time.Duration
	seen, text := 0, strings.Repeat("x", 1000)
	n.stepped = func() {
		for got := p.got[x.origin]; seen < len(got); seen++ {
			slowest = max(slowest, n.now.Sub(x.when[wire.MessageID(x.origin, got[seen])]))
		}
	}
	for i := range 8000 {
		way.hold = i > 1000 && i < 7000
		id := wire.MessageID(x.origin, x.tree.Next())
		x.publish(text)
		x.when[id] = n.now
		n.run(500 * time.Microsecond)
	}
	if slowest > 700*time.Millisecond {
		t.Errorf("a message took %v", slowest)
	}
}

// The delay before a graft doubles if the tree brings the message after all. Other duplicates do not change it.
func TestGraftTooSoon(t *testing.T) {
	const tree, lazy = 1, 2
	for _, tt := range []struct {
		name   string
		arrive func(*talk)
		want   time.Duration
	}{
		{"the grafted link is first", func(c *talk) {
			c.msg(lazy, 'a', 2, 0)
			c.msg(tree, 'a', 2, 0)
		}, 2 * graftDelayMin},
		{"the tree is first", func(c *talk) {
			c.msg(tree, 'a', 2, 0)
			c.msg(lazy, 'a', 2, 0)
		}, 2 * graftDelayMin},
		{"a later message was grafted meanwhile", func(c *talk) {
			c.msg(lazy, 'a', 2, 0)
			c.say(lazy, "IHAVE a.3")
			c.wait(2 * graftDelayMin)
			c.msg(lazy, 'a', 3, 0)
			c.msg(tree, 'a', 2, 0)
		}, 2 * graftDelayMin},
		{"a neighbor stalls once, with messages of two publishers", func(c *talk) {
			c.msg(lazy, 'a', 2, 0)
			c.msg(lazy, 'b', 1, 0)
			c.wait(100 * time.Millisecond)
			c.msg(tree, 'a', 2, 0)
			c.msg(tree, 'b', 1, 0)
		}, 2 * graftDelayMin},
		{"a neighbor in the tree has grafted it, too", func(c *talk) {
			c.msg(lazy, 'a', 2, 0)
			c.say(tree, "IHAVE a.2")
			c.msg(tree, 'a', 2, 0)
		}, graftDelayMin},
		{"the tree brings another message twice", func(c *talk) {
			c.msg(lazy, 'a', 2, 0)
			c.msg(lazy, 'c', 1, 0)
			c.msg(tree, 'c', 1, 0)
		}, graftDelayMin},
		{"the tree has changed meanwhile", func(c *talk) {
			c.msg(lazy, 'a', 2, 0)
			c.follow(tree)
			c.msg(tree, 'a', 2, 0)
		}, graftDelayMin},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := newTalk(t, 2)
			c.say(lazy, "PRUNE")
			c.msg(tree, 'a', 1, 0)
			c.say(lazy, "IHAVE a.2 b.1")
			c.wait(2 * graftDelayMin)
			c.want("at first it hardly waits", "deliver a1", "2 IHAVE a.1", "2 GRAFT a.1 b.0")
			tt.arrive(c)
			c.said = nil
			c.say(lazy, "IHAVE a.4")
			if c.wait(tt.want - 1); c.saw("2 GRAFT") {
				t.Fatalf("it grafts before %v", tt.want)
			}
			if c.wait(tt.want/2 + 1); !c.saw("2 GRAFT") {
				t.Fatalf("it has not grafted after %v and a half as long", tt.want)
			}
		})
	}
}

// A link that announces again has answered its graft, and is not waited for any longer.
func TestAnsweredGraftIsNotWaitedFor(t *testing.T) {
	c := newTalk(t, 2)
	c.say(1, "PRUNE")
	c.say(2, "PRUNE")
	c.say(1, "IHAVE a.1")
	c.wait(2 * graftDelayMin)
	c.want("the first is grafted", "1 GRAFT a.0")
	c.say(2, "IHAVE a.2")
	c.msg(1, 'a', 1, 0)
	c.wait(2 * graftDelayMin)
	c.want("it may have more, in its next slice", "deliver a1")
	c.say(1, "IHAVE a.2")
	c.wait(graftDelayMin)
	c.want("it has not, so the second is grafted", "2 IHAVE a.1", "2 GRAFT a.1")
}
