package plumtree

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/wire"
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

// Messages 4 and 5 come live, and 3 to 1 as history. Each time in their frames lies on either side of our start.
func TestDeliveredCountsWhatReadersGetOfHistory(t *testing.T) {
	const times = 8
	for _, order := range [][]uint64{{4, 5, 3, 2, 1}, {4, 3, 5, 2, 1}, {4, 3, 2, 1, 5}} {
		for sides := range 1 << times {
			c := newTalk(t, 1)
			rest := sides
			nextAge := func() time.Duration {
				beforeStart := rest%2 == 1
				rest /= 2
				if beforeStart {
					return time.Minute + 5*time.Millisecond
				}
				return time.Minute - 5*time.Millisecond
			}
			for _, seq := range order {
				if seq < 4 {
					c.inSlice(seq, nextAge(), nextAge())
				} else {
					c.msg(1, 'a', seq, nextAge())
				}
			}
			c.more(1, false)
			c.wait(2 * historyPatience)
			got := strings.Fields(c.delivered())
			if s := c.tree.Stats(); s.Delivered != uint64(len(got)) || c.reader.Missed() > 0 {
				t.Errorf("%v, sides %08b: %d count as delivered; the reader got %v and missed %d", order, sides, s.Delivered, got, c.reader.Missed())
			}
		}
	}
}

// inSlice sends a message of origin a as history on link 1. The reader gets no turn, as within a slice.
func (c *talk) inSlice(seq uint64, age, ageOfPrevious time.Duration) {
	for _, frame := range [][]byte{
		wire.AppendOld(nil, c.clock(ageOfPrevious)),
		wire.AppendMsg(nil, &wire.Msg{Time: c.clock(age), Hops: 1, Seq: seq, Body: fmt.Appendf(nil, "a%d", seq)}),
	} {
		var f wire.Frame
		if _, err := wire.Decode(frame, &f); err != nil {
			c.t.Fatalf("%q: %v", frame, err)
		}
		if reason := c.tree.Receive(c.now, 1, &f, c.now); reason != "" {
			c.t.Fatalf("%q: %s", frame, reason)
		}
	}
}
