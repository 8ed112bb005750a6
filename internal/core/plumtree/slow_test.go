package plumtree

import (
	"testing"
	"time"
)

// queueUp has the parent bring a message of a every 100 ms, for a time. They are at most so late.
func (c *talk) queueUp(d, late time.Duration) {
	for ; d > 0; d -= 100 * time.Millisecond {
		c.msg(1, 'a', c.last['a']+1, late)
		c.wait(100 * time.Millisecond)
	}
}

func TestAGraftWaitsForTheLagOfTheTree(t *testing.T) {
	const late = 2 * time.Second
	c := newDescribedLeaf(t)
	c.wait(late)
	c.queueUp(late, late)
	c.say(2, "IHAVE b.1")
	c.queueUp(lagFactor*late-time.Second, late)
	c.wantSaw("it may wait in the same queues", "2 GRAFT", false)
	c.queueUp(2*time.Second, late)
	c.wantSaw("it would have come by now", "2 GRAFT b.0", true)
}

func TestATreeThatFallsSilentHasNoLag(t *testing.T) {
	const late = 10 * time.Second
	c := newDescribedLeaf(t)
	c.wait(late)
	c.queueUp(late, late)
	c.say(2, "IHAVE b.1")
	c.wait(stallMax - 200*time.Millisecond)
	c.wantSaw("TCP may be sending a packet again", "2 GRAFT", false)
	c.wait(200 * time.Millisecond)
	c.wantSaw("the link is silent", "2 GRAFT b.0", true)
}

func TestOneOldMessageIsNoLongQueue(t *testing.T) {
	c := newDescribedLeaf(t)
	c.wait(time.Minute)
	c.msg(1, 'a', 2, 30*time.Second)
	c.say(2, "IHAVE b.1")
	c.wait(firstLag)
	c.wantSaw("it was a catch-up", "2 GRAFT b.0", true)
}

func TestALazyLinkIsNotGraftedAgainWhileTheTreeLags(t *testing.T) {
	c := newDescribedLeaf(t)
	c.say(2, "IHAVE b.100")
	c.wait(20 * time.Millisecond)
	c.wantSaw("the tree brings nothing", "2 GRAFT b.0", true)
	c.queueUp(100*time.Millisecond, time.Second)
	c.bulk(2, 'b', 1, 8)
	c.say(2, "IHAVE b.100")
	c.queueUp(time.Second, time.Second)
	c.wantSaw("the tree works, and will bring the rest", "2 GRAFT", false)
}

func TestMessagesThatAnEagerLinkWithholdsDoNotWaitForTheLag(t *testing.T) {
	c := newDescribedLeaf(t)
	c.wait(time.Second)
	c.queueUp(time.Second, time.Second)
	c.say(1, "IHAVE b.100")
	c.wait(2 * graftDelayMin)
	c.wantSaw("the announcement has passed the queue", "1 GRAFT b.0", true)
}

func TestAnAnnouncedMessageThatIsArrivingOnAnEagerLinkIsNotGrafted(t *testing.T) {
	c := newDescribedLeaf(t)
	c.say(1, "IHAVE b.100")
	c.tree.Partial(c.now, 1, true)
	c.wait(partialFor / 2)
	c.wantSaw("the link is in the middle of a frame", "1 GRAFT", false)
}

func TestAPrunedLinkIsNotWaitedFor(t *testing.T) {
	c := newDescribedLeaf(t)
	c.say(2, "IHAVE b.100")
	c.wait(2 * graftDelayMin)
	c.wantSaw("the tree brings nothing", "2 GRAFT b.0", true)
	c.say(1, "IHAVE b.100")
	c.msg(1, 'b', 1, 0)
	c.msg(2, 'b', 1, 0)
	c.wantSaw("both links bring the message", "2 PRUNE", true)
	c.say(1, "IHAVE b.100")
	c.wait(2 * graftDelayMin)
	c.wantSaw("the parent has used up its window", "1 GRAFT b.1", true)
}
