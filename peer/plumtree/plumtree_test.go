package plumtree

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/peer/wire"
)

func TestEagerPush(t *testing.T) {
	c := newTalk(t, 3)
	c.msg(1, 'a', 1, 0)
	c.want("a new message is delivered, and goes on to the others", "deliver a1", "2 MSG a1", "3 MSG a1")
	c.publish("hello")
	c.want("our own goes to all", "1 MSG hello", "2 MSG hello", "3 MSG hello")
	c.wait(time.Second)
	c.want("eager links need no marks")
}

// The links by which peers reach the root are a tree, and only they carry messages.
func TestTree(t *testing.T) {
	c := newTalk(t, 3)
	c.say(2, "PRUNE")
	c.say(3, "PRUNE")
	c.publish("one")
	c.want("a neighbor whose way is over us gets what is new", "1 MSG one")
	c.wait(2 * ihaveDelay)
	c.want("the others get marks", "2 IHAVE s.1", "3 IHAVE s.1")
	c.follow(2)
	c.want("our way to the root is told so", "2 FOLLOW")
	c.wait(lullMin)
	c.want("it answers with what it has, and gets what it lacks", "2 MSG one")
	c.publish("two")
	c.want("and what is new", "1 MSG two", "2 MSG two")
	c.follow(3)
	c.wait(lullMin)
	c.want("another way takes the place of the first", "2 PRUNE", "3 IHAVE s.2", "3 FOLLOW", "3 MSG one", "3 MSG two")
	c.say(3, "PRUNE")
	c.publish("three")
	c.want("it is our way, whatever its far side wants", "1 MSG three", "3 MSG three")
}

func TestGraftTwice(t *testing.T) {
	c := newTalk(t, 2)
	c.say(2, "PRUNE")
	c.publish("one")
	c.publish("two")
	c.wait(2 * ihaveDelay)
	c.want("a link that is not in the tree gets marks", "1 MSG one", "1 MSG two", "2 IHAVE s.2")
	c.say(2, "GRAFT s.1")
	c.want("a graft brings what comes after its mark", "2 MSG two")
	c.publish("three")
	c.wait(2 * ihaveDelay)
	c.want("and no more", "1 MSG three", "2 IHAVE s.3")
	c.say(2, "GRAFT s.2")
	c.want("a second one", "2 MSG three")
	c.publish("four")
	c.want("brings what is new, too", "1 MSG four", "2 MSG four")
	c.say(2, "PRUNE")
	c.publish("five")
	c.wait(2 * ihaveDelay)
	c.want("until it is pruned", "1 MSG five", "2 IHAVE s.5")
}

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
	c.want("nothing is missing")
}

// Whoever is grafted would send all that it has and we had not, when it last heard of us.
func TestGraftTellsWhatWeHave(t *testing.T) {
	c := newTalk(t, 2)
	c.say(2, "PRUNE")
	c.say(2, "IHAVE a.1")
	c.msg(1, 'a', 1, 0)
	c.wait(2 * ihaveDelay)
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

func TestNewLink(t *testing.T) {
	c := newTalk(t, 1)
	for range 3 {
		c.publish("x")
	}
	c.msg(1, 'a', 1, 0)
	c.said = nil
	c.up(2, time.Hour)
	c.want("it is told all marks", "2 IHAVE s.3 a.1", "2 IHAVE")
	c.follow(2)
	c.publish("new")
	c.want("it gets nothing before it has said what it has", "1 MSG new")
	c.say(2, "IHAVE s.2 b.5")
	c.say(2, "IHAVE")
	c.wait(lullMin)
	c.want("then we follow, ask for what we lack, and push what it lacks",
		"2 IHAVE s.4", "2 GRAFT b.0", "2 FOLLOW", "2 MSG x", "2 MSG a1", "2 MSG new")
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

// What is evicted from the log is said to be gone.
func TestGapIsSaid(t *testing.T) {
	c := newTalk(t, 1, func(c *Config) { c.RetainBytes = 8 << 10 })
	big := string(make([]byte, 3000))
	for range 8 {
		c.publish(big)
	}
	c.said = nil
	c.say(1, "GRAFT s.1")
	if len(c.said) < 2 || c.said[0] != "1 GAP s.6" {
		t.Fatalf("got %.40q, want a gap and what is left", c.said)
	}
}

func TestForgedEpoch(t *testing.T) {
	c := newTalk(t, 2)
	c.publish("one")
	c.say(1, "IHAVE s.9")
	if !c.tree.Forged() {
		t.Fatal("a mark of ours beyond our own is not noticed")
	}
	c.said = nil
	c.tree.Renew(c.now, letter('r'))
	c.publish("two")
	c.want("we go on as another origin", "1 MSG two", "2 MSG two")
	if c.tree.Self() != letter('r') || c.tree.Next() != 2 || c.tree.Forged() {
		t.Fatalf("now %s, next %d", c.tree.Self(), c.tree.Next())
	}
	c.say(1, "IHAVE r.9")
	if !c.tree.Forged() {
		t.Fatal("a mark of the new epoch is not noticed")
	}
	c.tree.Renew(c.now, letter('q'))
	if err := c.publish("three"); !errors.Is(err, ErrBusy) {
		t.Fatalf("got %v for a third epoch within a second", err)
	}
	c.wait(renewEvery)
	if err := c.publish("three"); err != nil {
		t.Fatalf("no third epoch at all: %v", err)
	}
}

// Another peer speaks in our name, and its message crosses ours on the way.
func TestForgedMessageCrosses(t *testing.T) {
	c := newTalk(t, 2)
	c.publish("one")
	c.msg(1, 's', 1, 0)
	if !c.tree.Forged() {
		t.Fatal("another text under a number of ours is not noticed")
	}
	c.tree.Renew(c.now, letter('r'))
	c.say(1, "IHAVE s.9")
	c.wait(renewEvery)
	if c.tree.Forged() {
		t.Fatal("what is said of the former epoch makes another one")
	}
	c.publish("r1")
	c.msg(1, 'r', 1, 0)
	if c.tree.Forged() {
		t.Fatal("a second copy is taken for a forged one")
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

// A HOLD goes to all peers of the tree, and stays until all can keep up.
func TestHold(t *testing.T) {
	c := newTalk(t, 3)
	c.hold(1, 7)
	c.want("it is passed on, with a link less to go, and not back to where it came from", "2 HOLD 6", "3 HOLD 6")
	c.hold(2, 6)
	c.want("there is another slow peer, and the first link has not heard of that", "1 HOLD 5")
	c.hold(1, 0)
	c.want("one of them can keep up again", "2 HOLD 0", "3 HOLD 5")
	c.hold(2, 1)
	c.want("the word goes no further", "1 HOLD 0", "3 HOLD 0")
	c.hold(2, 0)
	c.want("all know already")
}

func TestTooLong(t *testing.T) {
	c := newTalk(t, 1)
	if err := c.publish(string(make([]byte, 64<<10+1))); !errors.Is(err, ErrTooLong) {
		t.Fatal(err)
	}
	c.want("nothing is sent")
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
	c.wait(slicePause)
	c.want("it may have more, in its next slice", "deliver a1")
	c.say(1, "IHAVE a.2")
	c.wait(graftDelayMin)
	c.want("it has not, so the second is grafted", "2 IHAVE a.1", "2 GRAFT a.1")
}
