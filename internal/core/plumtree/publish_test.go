package plumtree

import (
	"errors"
	"testing"
)

func TestForgedEpoch(t *testing.T) {
	c := newTalk(t, 2)
	c.mustPublish("one")
	c.say(1, "IHAVE s.9")
	if !c.tree.Forged() {
		t.Fatal("a mark of ours beyond our own is not noticed")
	}
	c.said = nil
	c.tree.Renew(c.now, letter('r'))
	c.mustPublish("two")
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
	c.mustPublish("one")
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
	c.mustPublish("r1")
	c.msg(1, 'r', 1, 0)
	if c.tree.Forged() {
		t.Fatal("a second copy is taken for a forged one")
	}
}

func TestTooLong(t *testing.T) {
	c := newTalk(t, 1)
	if err := c.publish(string(make([]byte, 64<<10+1))); !errors.Is(err, ErrTooLong) {
		t.Fatal(err)
	}
	c.want("nothing is sent")
}
