package plumtree

import (
	"testing"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/wire"
)

// A reader is a cursor: as slow as the log is long, and it knows how much it missed.
func TestReader(t *testing.T) {
	c := newTalk(t, 1, func(c *Config) { c.RetainBytes = 64 << 10 })
	slow, own := c.tree.log.Tail(false), c.tree.log.Tail(true)
	c.msg(1, 'a', 1, 0)
	c.publish("ours")
	c.msg(1, 'a', 2, 0)
	texts := func(r *journal.Reader, most int) (s string) {
		for _, m := range c.tree.log.Read(r, nil, most) {
			s += string(m.Text) + " "
		}
		return s
	}
	if got := texts(&own, 2) + texts(&own, 2); got != "a1 ours a2 " {
		t.Errorf("a reader of everything gets %q", got)
	}
	const count = 2000
	for seq := uint64(3); seq <= count; seq++ {
		c.msg(1, 'a', seq, 0)
	}
	list := c.tree.log.Read(&slow, nil, count)
	if slow.Missed() == 0 || int(slow.Missed())+len(list) != count || list[len(list)-1].Seq != count {
		t.Errorf("a slow reader got %d messages and missed %d of %d", len(list), slow.Missed(), count)
	}
	c.msg(1, 'a', count+1, 0)
	if got := texts(&slow, 9); got != "a2001 " {
		t.Errorf("then it gets %q", got)
	}
	if m := list[0]; m.Name != "peer-a" || m.Hops != 1 || m.Origin != letter('a') || m.ID() != wire.MessageID(letter('a'), m.Seq) || m.TraceID() == "" {
		t.Errorf("got %+v", m)
	}
}

// A reader takes nothing for so long that a publisher is forgotten. It is told of all that it missed.
func TestSlowReaderCountsAForgottenOrigin(t *testing.T) {
	c := newTalk(t, 1)
	slow := c.tree.log.Tail(false)
	c.msg(1, 'b', 1, 0)
	for seq := uint64(1); seq <= 5; seq++ {
		c.msg(1, 'a', seq, 0)
	}
	c.wait(20 * time.Minute)
	c.tree.log.Read(&slow, nil, 0) // as the loop does for a reader whose queue is full
	c.msg(1, 'b', 2, 0)
	c.wait(15 * time.Minute)
	c.msg(1, 'b', 3, 0)
	if got := len(c.tree.log.Read(&slow, nil, 99)); got+int(slow.Missed()) != 8 {
		t.Errorf("it read %d and missed %d of 8", got, slow.Missed())
	}
}
