package plumtree

import (
	"testing"
	"time"
)

// On a busy machine a message seems younger by the time that it waited on its way. So around our start, a minute ago, the
// times of one origin can be out of order.
func TestDeliveredCountsWhatReadersGet(t *testing.T) {
	const (
		justAfterStart  = time.Minute - 5*time.Millisecond
		justBeforeStart = time.Minute + 5*time.Millisecond
	)
	c := newTalk(t, 2)
	c.msg(2, 'a', 1, justBeforeStart)
	c.msg(1, 'a', 2, justAfterStart)
	c.msg(2, 'a', 3, justBeforeStart)
	c.msg(2, 'a', 4, 0)
	if got := c.delivered(); got != "a2 a3 a4" {
		t.Errorf("the reader got %q", got)
	}
	if s := c.tree.Stats(); s.Delivered != 3 || s.History != 1 {
		t.Errorf("%d count as delivered and %d as history, want 3 and 1", s.Delivered, s.History)
	}
}
