package plumtree

import (
	"testing"
	"time"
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
