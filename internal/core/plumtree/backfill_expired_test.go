package plumtree

import (
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

// A neighbor that retains more than we do announces its message below a hole in every answer. That message has expired here.
func TestExpiredMessageBelowAHoleIsFetchedOnce(t *testing.T) {
	c := newTalk(t, 1)
	c.say(1, "SKIP 5s a.4")
	c.msg(1, 'a', 5, 0)
	c.lacks(1, "IHAVE a.2")
	if got := c.asks(1); got != "a.2" {
		t.Fatalf("it asks for %s, and the neighbor has a.2", got)
	}
	c.old(1, 'a', 2, 72*time.Hour)
	c.more(1, false)
	for range 5 {
		if got := c.asks(1); got != "a.4" {
			t.Fatalf("it asks for %s, and wants only a.3 and a.4", got)
		}
		c.lacks(1, "IHAVE a.2")
	}
}

func TestHoleThatIsAwaitedOnlyForAWrongClockDoesNotDelayDone(t *testing.T) {
	for _, test := range []struct {
		name     string
		downtime time.Duration
		answer   string
		done     bool
	}{
		{"it has expired, and nobody offers it", time.Hour, "FLOOR 5s a.4", true},
		{"the neighbor offers a part of it", time.Hour, "FLOOR 5s a.2", false},
		{"it has not expired", time.Minute, "FLOOR 5s a.4", false},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := newTalk(t, 1)
			c.say(1, "SKIP 5s a.4")
			c.tree.TakeNote(1, wire.Note{Kind: noteHeld, Count: 1, Age: test.downtime})
			c.msg(1, 'a', 5, 0)
			c.lacks(1, test.answer)
			c.wait(time.Second)
			if c.done != test.done {
				t.Errorf("its last DONE says %t, want %t", c.done, test.done)
			}
			if got := c.delivered(); got != "" {
				t.Errorf("it delivers %s, although the earlier messages may still arrive", got)
			}
		})
	}
}
