package plumtree

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/peer/wire"
)

// A newcomer is pushed what was published since it started. It gets the rest when it asks for it.
func TestNewcomerIsSent(t *testing.T) {
	c := newTalk(t, 1)
	c.msg(1, 'a', 1, 0)
	c.msg(1, 'b', 1, 0)
	c.msg(1, 'a', 2, 0)
	c.wait(time.Minute)
	c.msg(1, 'a', 3, 0)
	c.said = nil
	c.up(2, 10*time.Second)
	c.want("it is told what there is, and what is not pushed", "2 IHAVE a.3 b.1", "2 SKIP b.1", "2 IHAVE")
	c.say(2, "IHAVE")
	c.say(2, "FOLLOW")
	c.want("it gets what is new", "2 SKIP a.2", "2 MSG a3")
	c.say(2, "HISTORY a.2")
	c.say(2, "HISTORY")
	if got, want := strings.Join(c.said, ", "), "2 OLD, 2 MSG a2, 2 OLD, 2 MSG b1, 2 OLD, 2 MSG a1, 2 MORE false"; got != want {
		t.Errorf("history comes backward, also of an origin that was not named:\n got %s\nwant %s", got, want)
	}
}

// newcomer has message 4 of origin a, and has asked link 1 for the three before it.
func newcomer(t *testing.T, age string, change ...func(*Config)) *talk {
	c := newTalk(t, 2, change...)
	c.say(1, "SKIP "+age+" a.3")
	c.msg(1, 'a', 4, 0)
	if !slices.Contains(c.said, "1 HISTORY a.3") {
		t.Fatalf("it does not ask for history: %q", c.said)
	}
	return c
}

func TestNewcomer(t *testing.T) {
	c := newcomer(t, "90s")
	c.want("live messages do not wait", "deliver a4", "2 SKIP a.3", "2 MSG a4", "1 HISTORY a.3", "1 HISTORY")
	c.old(1, 'a', 3, 90*time.Second)
	c.more(1, true)
	c.want("history is not delivered, and comes slice by slice", "1 HISTORY")
	c.msg(1, 'a', 5, 0)
	c.want("live messages go on", "deliver a5", "2 MSG a5")
	c.old(1, 'a', 2, 91*time.Second)
	c.old(1, 'a', 1, 92*time.Second)
	c.more(1, false)
	c.wait(time.Minute)
	c.want("that was all")
	if s := c.tree.Stats(); s.History != 3 || s.Retained != 5 || s.Delivered != 2 {
		t.Errorf("got %+v", s)
	}
}

// A reader that is owed the messages before the first one gets them first.
func TestReaderWaitsForHistory(t *testing.T) {
	for age, history := range map[time.Duration]bool{5 * time.Second: false, 90 * time.Second: true} {
		c := newcomer(t, age.String(), func(c *Config) { c.History = history })
		c.want("nothing is delivered", "2 SKIP a.3", "2 MSG a4", "1 HISTORY a.3", "1 HISTORY")
		for seq := uint64(3); seq > 0; seq-- {
			c.old(1, 'a', seq, age)
		}
		c.want("then all is", "deliver a1", "deliver a2", "deliver a3", "deliver a4")
	}
}

// The next neighbor is asked when one has nothing, is silent, is gone, or has had its turn.
func TestHistoryOfAnotherNeighbor(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	for name, fail := range map[string]func(*talk){
		"nothing": func(c *talk) { c.more(1, false) },
		"a lie":   func(c *talk) { c.say(1, "GAP 5s a.3"); c.more(1, false) },
		"silent":  func(c *talk) { c.wait(historyPatience) },
		"gone":    func(c *talk) { c.down(1) },
		"inventions": func(c *talk) {
			for range 2 * (historyTurn + historyPatience) / time.Second {
				c.bytes(1, wire.AppendNamed(nil, wire.Named{Number: 'b' - 'a', Origin: wire.NewOrigin(wire.NewID(rng), 1), Name: "b"}))
				c.old(1, 'b', 1, 90*time.Second)
				c.wait(time.Second / 2)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newcomer(t, "5s")
			if fail(c); !slices.Contains(c.said, "2 HISTORY a.3") {
				t.Fatalf("the other neighbor is not asked: %q", c.said)
			}
			for seq := uint64(3); seq > 0; seq-- {
				c.old(2, 'a', seq, 5*time.Second)
			}
			if !slices.Contains(c.said, "deliver a1") || c.tree.Stats().Lost > 0 {
				t.Errorf("messages are given up: %q", c.said)
			}
		})
	}
}

// An older peer lacks messages that a newcomer has yet to get. The newcomer says so, and says when it has them.
func TestOlderPeerBehindANewcomer(t *testing.T) {
	c := newcomer(t, "90s")
	c.said = nil
	c.say(2, "GRAFT a.1")
	c.want("not yet", "2 FLOOR a.3", "2 MSG a4")
	c.old(1, 'a', 3, 90*time.Second)
	c.old(1, 'a', 2, 91*time.Second)
	c.wait(ihaveDelay)
	c.want("now", "2 FLOOR a.1")
	c.say(2, "GRAFT a.1")
	c.want("they come in order", "2 MSG a2", "2 MSG a3", "2 MSG a4")
}

// FLOOR is no GAP: the last holder may only be cut off.
func TestFloorIsWaitedFor(t *testing.T) {
	c := newTalk(t, 2)
	c.msg(1, 'a', 1, 0)
	c.said = nil
	c.say(1, "FLOOR 0s a.3")
	c.say(2, "FLOOR 0s a.3")
	c.wait(5 * time.Minute)
	c.msg(1, 'a', 4, 0)
	c.want("nothing is given up, or asked for in vain")
	c.say(1, "FLOOR 5m a.1")
	c.wait(2 * graftDelayMin)
	c.want("until a neighbor has it", "1 GRAFT a.1")
}

func TestHistoryIsGone(t *testing.T) {
	c := newcomer(t, "5s")
	c.say(2, "GRAFT a.1")
	c.say(1, "GAP 5s a.3")
	c.more(1, false)
	c.said = nil
	c.say(2, "GAP 5s a.3")
	c.more(2, false)
	c.wait(time.Minute)
	c.want("the reader goes on, and the neighbor that waits is told", "lost 1 to 3", "deliver a4", "2 GAP a.3")
	c.up(3, time.Hour)
	c.say(3, "IHAVE")
	if !slices.Contains(c.said, "3 HISTORY a.3") {
		t.Errorf("a new neighbor is not asked: %q", c.said)
	}
}

// A small log takes the newest history that fits, and then no more is sent.
func TestHistoryEndsWhenTheLogIsFull(t *testing.T) {
	n := newNetwork(t, 1)
	speaker := n.start()
	speaker.say(100_000)
	n.run(time.Second)
	p := n.start(func(c *Config) { c.RetainBytes = 1 << 20 })
	link, _ := n.join(speaker, p)
	n.run(time.Minute)
	if s := p.tree.Stats(); s.RetainedBytes < 1<<20*3/4 || s.Lost > 0 || link.sent > 1<<20 {
		t.Errorf("%d bytes were sent: %+v", link.sent, s)
	}
	if _, e := p.tree.log.At(p.tree.byName[speaker.origin].Last); e == nil || e.Seq != 100_000 {
		t.Error("the newest message is not kept")
	}
}

// With History, a newcomer reads a conversation in the order in which its neighbor got it, however many spoke.
func TestHistoryKeepsTheOrder(t *testing.T) {
	n := newNetwork(t, 1)
	keeper := n.start()
	var want []string
	for i := range 2 * maxStrangers {
		p := n.start()
		n.join(keeper, p)
		n.run(50 * time.Millisecond)
		for _, q := range []*peer{p, keeper} {
			want = append(want, fmt.Sprint(q.name, i, strings.Repeat(".", 200)))
			q.publish(want[len(want)-1])
			n.run(time.Millisecond)
		}
		n.kill(p)
	}
	n.run(time.Second)
	p := n.start(func(c *Config) { c.History = true })
	reader := p.tree.log.Tail(false)
	var got []string
	n.stepped = func() {
		for _, m := range p.tree.log.Read(&reader, nil, 1<<30) {
			got = append(got, string(m.Text))
		}
	}
	n.join(keeper, p)
	n.run(time.Second)
	if !slices.Equal(got, want) {
		t.Errorf("it reads %d messages of %d: %.8q", len(got), len(want), got)
	}
}

// A peer that begins with an older message than it had to needs all that come after it.
func TestNewcomerBeginsEarlier(t *testing.T) {
	c := newTalk(t, 2)
	c.say(1, "SKIP 90s a.5")
	c.say(1, "IHAVE a.5")
	c.msg(2, 'a', 3, 2*time.Minute)
	c.wait(2 * graftDelayMin)
	if !slices.Contains(c.said, "1 GRAFT a.3") {
		t.Errorf("the first neighbor is not asked for the rest: %q", c.said)
	}
}

func TestNewcomerCatchesUp(t *testing.T) {
	c := newTalk(t, 0)
	c.up(1, time.Hour)
	c.follow(1)
	c.say(1, "IHAVE a.94")
	c.say(1, "IHAVE")
	c.want("it asks at once, and its neighbor knows from where on", "1 IHAVE", "1 GRAFT", "1 FOLLOW")
	c.say(1, "SKIP 90s a.92")
	c.msg(1, 'a', 93, time.Second)
	c.msg(1, 'a', 94, time.Second)
	c.want("what it is owed", "deliver a93", "deliver a94", "1 HISTORY a.92", "1 HISTORY")
	if len(c.caughtUp) != 1 || c.caughtUp[0] != "2 of 2 on 1" {
		t.Errorf("it has caught up with %q", c.caughtUp)
	}
}

// Only the link that brings the first message says how old the one before it is.
func TestSkipOfAnotherLink(t *testing.T) {
	c := newTalk(t, 2)
	c.say(1, "SKIP 5s a.20")
	c.say(2, "SKIP 90s a.20")
	if c.msg(1, 'a', 21, 0); slices.Contains(c.said, "deliver a21") {
		t.Error("messages that the reader is owed are passed over")
	}
}
