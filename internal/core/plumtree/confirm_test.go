package plumtree

import (
	"fmt"
	"testing"
	"time"
)

func TestAMarkThatTheNeighborAnnouncedFirstIsConfirmedOnce(t *testing.T) {
	c := streaming(t, 0)
	c.said = nil
	for seq := uint64(1); seq <= 3; seq++ {
		c.msg(1, 'a', seq, 0)
		c.say(2, fmt.Sprint("IHAVE a.", seq))
		c.wait(confirmDelay / 4)
		c.want("the neighbor lacks nothing", fmt.Sprint("deliver a", seq))
	}
	c.wait(confirmDelay / 2)
	c.want("one mark confirms all three", "2 IHAVE a.3")
	c.wait(time.Minute)
	c.want("an idle link carries nothing")
}

func TestAFullLinkGetsItsConfirmationLater(t *testing.T) {
	c := streaming(t, 1)
	c.say(2, "IHAVE a.1")
	c.wait(confirmDelay / 2)
	c.said = nil
	c.full(2, true)
	c.wait(2 * confirmDelay)
	c.want("the send queue is full")
	c.full(2, false)
	c.wait(confirmDelay)
	c.want("the send queue has drained", "2 IHAVE a.1")
}

// The publisher announces each message on its lazy links before their other ends do. Later the round trip grows, as on a busy
// machine, so no answer to a FOLLOW arrives before the publisher begins to push.
func TestOldMessagesAreNotSentAgainWhenALazyLinkOpens(t *testing.T) {
	for name, open := range map[string]func(n *network, root, publisher *peer){
		"the root dies": func(n *network, root, _ *peer) { n.kill(root) },
		"the publisher stops": func(n *network, _, publisher *peer) {
			publisher.tree.push.drain() // Leaving does this too, but wants pings, which this network lacks.
			publisher.perform()
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNetwork(t, 1)
			n.delay = func() time.Duration { return 500 * time.Microsecond }
			for range 6 {
				joiner := n.start()
				for _, p := range n.peers[:len(n.peers)-1] {
					n.join(joiner, p)
				}
			}
			n.run(5 * time.Second)
			publisher := n.peers[5]
			for range 8 {
				publisher.publish("old")
				n.run(time.Second)
			}
			n.run(2 * confirmDelay)
			n.wantAll(publisher, 1, 2, 3, 4, 5, 6, 7, 8)
			for _, p := range n.peers {
				for _, c := range p.cables {
					c.delay = 5 * settleFor
				}
			}
			before := make([]uint64, len(n.peers))
			for i, p := range n.peers {
				before[i] = p.tree.stats.Duplicates
			}

			open(n, n.peers[0], publisher)
			n.run(5 * time.Second)
			for i, p := range n.peers {
				if again := p.tree.stats.Duplicates - before[i]; again > 0 {
					t.Errorf("%s is sent %d old messages again", p.name, again)
				}
			}
		})
	}
}
