package plumtree

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// streaming returns a tree with the parent link 1 and the lazy link 2, which has got messages 1 to last of a, 10 ms apart.
func streaming(t *testing.T, last uint64) *talk {
	c := newTalk(t, 1)
	c.up(2, time.Hour)
	c.say(2, "IHAVE")
	c.follow(1)
	for seq := uint64(1); seq <= last; seq++ {
		c.wait(10 * time.Millisecond)
		c.msg(1, 'a', seq, 0)
	}
	return c
}

func (c *talk) count(prefix string) (n int) {
	for _, s := range c.said {
		if strings.HasPrefix(s, prefix) {
			n++
		}
	}
	return n
}

func TestAStreamIsAnnouncedTenTimesASecond(t *testing.T) {
	c := streaming(t, 100)
	if n := c.count("2 IHAVE a."); n < 9 || n > 13 {
		t.Errorf("100 messages in a second were announced %d times", n)
	}
}

func TestAnOverdueMessageHasTheMarkToldAgain(t *testing.T) {
	c := streaming(t, 5)
	c.say(2, "IHAVE a.5")
	c.said = nil
	c.wait(16 * time.Millisecond)
	c.want("not yet")
	c.wait(2 * time.Millisecond)
	c.want("the lazy link is told, though it knows", "2 IHAVE a.5")
	c.wait(time.Second)
	c.want("once")
}

func TestAMarkThatIsBehindIsAnswered(t *testing.T) {
	c := streaming(t, 5)
	c.said = nil
	c.say(2, "IHAVE a.4")
	c.want("at once", "2 IHAVE a.5")
	c.say(2, "IHAVE a.4")
	c.want("but not twice")
}

func TestATreeThatBringsBytesIsNotGrafted(t *testing.T) {
	c := streaming(t, 1)
	for range 100 { // one long message on a line of 4 Mbit/s
		c.tree.Partial(c.now, 1, true)
		c.say(2, "IHAVE a.50")
		c.wait(3 * time.Millisecond)
	}
	if c.saw("2 GRAFT") {
		t.Fatalf("it grafts while the tree is busy: %q", c.said)
	}
	c.wait(stallMax)
	if !c.saw("2 GRAFT a.1") {
		t.Errorf("it does not graft when the tree has fallen silent: %q", c.said)
	}
}

func TestAPausedParentDelaysAStreamLittle(t *testing.T) {
	n := newNetwork(t, 1)
	root, parent, other, leaf := n.start(), n.start(), n.start(), n.start()
	n.join(root, parent)
	n.join(root, other)
	n.join(leaf, parent)
	n.join(leaf, other)
	n.run(time.Second)
	var longest time.Duration
	for i := range 300 {
		parent.paused = i >= 55
		root.publish(fmt.Sprint(i))
		n.run(10 * time.Millisecond)
	}
	n.run(time.Second)
	for id := range root.texts {
		got, ok := leaf.when[id]
		if !ok {
			t.Fatalf("%s did not arrive", id)
		}
		longest = max(longest, got.Sub(root.when[id]))
	}
	if longest < graftDelayMin || longest > 15*time.Millisecond {
		t.Errorf("the slowest message took %v, want a graft within 15 ms", longest)
	}
}

func TestAnotherOriginsTrafficPutsNoGraftOff(t *testing.T) {
	c := streaming(t, 1)
	c.say(2, "IHAVE b.1")
	for seq := range uint64(100) { // 10,000 messages a second, all on time
		c.msg(1, 'a', seq+2, 0)
		c.wait(100 * time.Microsecond)
	}
	if !c.saw("2 GRAFT b.0") {
		t.Errorf("no graft after 10 ms: %q", c.said)
	}
}
