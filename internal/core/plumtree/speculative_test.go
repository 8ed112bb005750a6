package plumtree

import (
	"testing"
	"time"

	"hearsay/internal/core/log/lack"
	"hearsay/internal/core/wire"
)

// perWindow is how many messages of bulk fit into speculativeBytes.
const perWindow = 4

// These are described neighbors: one whose line is not known, and one whose line is wide.
var (
	unmeasured = lack.Neighbor{Windowed: true, Withholds: true}
	wide       = lack.Neighbor{Withholds: true}
)

// newDescribedLeaf has link 1 to its parent, the lazy link 2, and message a1. Both neighbors are described.
func newDescribedLeaf(t *testing.T) *talk {
	c := newSlowLeaf(t)
	c.tree.Describe(1, unmeasured)
	c.tree.Describe(2, unmeasured)
	return c
}

// bulk sends messages of an origin on a link, from first to last.
func (c *talk) bulk(link int, origin byte, first, last uint64) {
	c.t.Helper()
	body := make([]byte, speculativeBytes/perWindow-headerBytes)
	for seq := first; seq <= last; seq++ {
		c.bytes(link, wire.AppendMsg(nil, &wire.Msg{Time: c.clock(0), Hops: 1, Number: int(origin - 'a'), Seq: seq, Body: body}))
	}
}

// wantSent states up to which message of an origin a link has been pushed.
func (c *talk) wantSent(why string, link int, origin byte, want uint64) {
	c.t.Helper()
	c.wait(20 * time.Millisecond)
	if got := c.tree.link(wire.Conn(link)).view(c.tree.byName[letter(origin)]).sent; got != want {
		c.t.Fatalf("%s: link %d has got %c up to %d, want %d", why, link, origin, got, want)
	}
}

func TestDetoursAreOnlyAnnouncedBeyondTheWindow(t *testing.T) {
	c := newDescribedLeaf(t)
	c.bulk(2, 'b', 1, 100)
	c.wantSent("the parent may be getting them on another link", 1, 'b', perWindow)
	c.wantSaw("it learns what it can ask for", "1 IHAVE b.100", true)
	c.say(1, "IHAVE b.100")
	c.tree.Follow(c.now, 2)
	c.say(1, "FOLLOW")
	c.bulk(2, 'b', 101, 200)
	c.wantSent("what the tree brings has no window", 1, 'b', 200)
}

func TestAWindowDoublesOnlyWhenItHasArrived(t *testing.T) {
	c := newDescribedLeaf(t)
	c.bulk(1, 'b', 1, 100)
	c.say(2, "GRAFT b.0")
	c.wantSent("the first window", 2, 'b', 2*perWindow)
	c.say(2, "GRAFT b.8")
	c.wantSent("all has come", 2, 'b', 8+4*perWindow)
	c.say(2, "GRAFT b.10")
	c.wantSent("the rest may still be queued", 2, 'b', 10+2*perWindow)
}

func TestTheNextWindowOfALongBacklogComesAtOnce(t *testing.T) {
	c := newTalk(t, 1, func(c *Config) { c.RetainBytes = 64 << 20 })
	c.up(2, time.Hour)
	c.say(2, "IHAVE")
	c.tree.Describe(2, unmeasured)
	c.bulk(1, 'b', 1, 2*rewindSteps)
	c.say(2, "GRAFT b.0")
	c.wantSent("the first window", 2, 'b', 2*perWindow)
	c.say(2, "GRAFT b.8")
	c.wantSent("it has arrived", 2, 'b', 8+4*perWindow)
}

func TestANewLinkOfTheTreeGetsOneWindowOfTheBacklog(t *testing.T) {
	c := newDescribedLeaf(t)
	c.bulk(1, 'b', 1, 100)
	c.say(2, "FOLLOW")
	c.wantSent("its former parent may have queued the rest", 2, 'b', perWindow)
	c.tree.Leaving(c.now)
	c.hear()
	if sent := c.tree.link(2).view(c.tree.byName[letter('b')]).sent; sent != 100 {
		t.Errorf("a peer that stops hands on %d of 100", sent)
	}
}

func TestANeighborOfAnEarlierReleaseHasNoWindow(t *testing.T) {
	c := newSlowLeaf(t)
	c.bulk(2, 'b', 1, 100)
	c.wantSent("it would be slow to graft", 1, 'b', 100)
}

func TestALinkThatPausesIsGraftedAgainOnce(t *testing.T) {
	c := newDescribedLeaf(t)
	c.say(2, "IHAVE a.100")
	c.wait(20 * time.Millisecond)
	c.wantSaw("the tree brings nothing", "2 GRAFT a.1", true)
	c.bulk(2, 'a', 2, 9)
	c.say(2, "IHAVE a.100")
	c.wait(20 * time.Millisecond)
	c.wantSaw("its window is used up", "2 GRAFT a.9", true)
	c.say(2, "IHAVE a.101")
	c.wait(20 * time.Millisecond)
	c.wantSaw("that IHAVE has crossed the GRAFT", "2 GRAFT", false)
}

func TestWhatAnEagerLinkWithholdsHoldsPublishersBack(t *testing.T) {
	c := newDescribedLeaf(t)
	c.bulk(2, 'b', 1, 100)
	c.wantSent("they are detours", 1, 'b', perWindow)
	if !c.tree.flow.held {
		t.Error("a fifth of the log is withheld, and publishers may overrun the rest")
	}
	c.say(1, "IHAVE b.100")
	if c.wait(time.Millisecond); c.tree.flow.held {
		t.Error("they are held back for a link that has it all")
	}
}

func TestAWideLineHasNoWindowInTheTree(t *testing.T) {
	c := newDescribedLeaf(t)
	c.bulk(2, 'b', 1, 100)
	c.wantSent("the parent has measured nothing", 1, 'b', perWindow)
	c.tree.Describe(1, wide)
	c.hear()
	c.wantSent("it gets what was withheld", 1, 'b', 100)
	c.tree.Describe(2, wide)
	c.bulk(1, 'c', 1, 100)
	c.say(2, "GRAFT c.0")
	c.wantSent("a lazy link keeps its window", 2, 'c', 2*perWindow)
	c.tree.Describe(1, unmeasured)
	c.bulk(2, 'b', 101, 200)
	c.wantSent("its line has become narrow", 1, 'b', 100+perWindow)
}
