package plumtree

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"hearsay/internal/core/wire"
)

// traced sends a sampled message of the origin a, and returns its span.
func (c *talk) traced(link int, seq uint64, body []byte) Event {
	c.t.Helper()
	c.said = nil
	c.events = nil
	context := wire.Context{Trace: wire.TraceID{1}, Span: wire.SpanID{2}, Sampled: true}
	c.bytes(link, wire.AppendMsg(nil, &wire.Msg{Time: c.clock(0), Hops: 1, Seq: seq, Context: context, Body: body}))
	i := slices.IndexFunc(c.events, func(e Event) bool { return e.Kind == Processed })
	if i < 0 || c.events[i].Parent != context {
		c.t.Fatalf("the message has no span below its publisher's: %+v", c.events)
	}
	return c.events[i]
}

func TestASpanSaysWhatAMessageIsAndWhereItWent(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		links := rapid.IntRange(1, 4).Draw(t, "links")
		c := newTalk(t, links)
		for link := range rapid.IntRange(0, links).Draw(t, "lazy") {
			c.say(link+1, "PRUNE")
		}
		var head wire.Head
		var body []byte
		if rapid.Bool().Draw(t, "headed") {
			head = wire.Head{Topic: "lamp", Version: rapid.Uint64Range(0, 1).Draw(t, "version")}
			body = wire.AppendHead(nil, &head)
			wire.NewSealer(letter('a')).Seal(body, 1)
		}
		headSize := len(body)
		body = append(body, rapid.SampledFrom([]string{"", "on", "@on"}).Draw(t, "text")...)
		e := c.traced(1, 1, body)
		pushed := strings.Count(strings.Join(c.said, "\n"), " MSG ")
		if e.Outcome != Delivered || e.Reason != reasonEager || e.Estimated || e.Links != pushed || e.Delay != 0 {
			t.Fatalf("it is pushed on %d links, and has the span %+v", pushed, e)
		}
		if e.Size != len(body) || e.HeadSize != headSize || e.Topic != head.Topic || e.Kept != (head.Version > 0) {
			t.Fatalf("%q has the span %+v", body, e)
		}
		if e := c.traced(links, 1, body); e.Outcome != Duplicate || !e.Estimated {
			t.Fatalf("a duplicate has the span %+v", e)
		}
		if e := c.traced(links, 3, body); e.Outcome != Dropped || e.Reason != reasonGap {
			t.Fatalf("a message behind a gap has the span %+v", e)
		}
	})
}

func TestASpanSaysGraftOnlyForTheGraftedLink(t *testing.T) {
	for link, want := range map[int]string{1: reasonEager, 2: reasonGraft, 3: reasonEager} {
		c := newTalk(t, 3)
		c.msg(1, 'a', 1, 0)
		c.say(2, "IHAVE a.3")
		c.wait(2 * graftDelayMin)
		c.say(3, "IHAVE a.3")
		if got := c.traced(link, 2, nil).Reason; got != want {
			t.Errorf("link %d: %q, want %q", link, got, want)
		}
	}
}

func TestACatchUpExpectsAndCountsWhatANewNeighborHasBeyondUs(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		had := rapid.Uint64Range(1, 3).Draw(t, "had")
		lacked := rapid.Uint64Range(1, 4).Draw(t, "lacked")
		c := newTalk(t, 1)
		for seq := range had {
			c.msg(1, 'a', seq+1, 0)
		}
		began := c.now
		c.up(2, time.Hour)
		c.say(2, fmt.Sprint("IHAVE a.", had+lacked))
		c.say(2, "IHAVE")
		c.wait(2 * graftDelayMin)
		for seq := range had + lacked + 2 {
			if got := c.tree.Expects(letter('a'), seq, 0); got != (had < seq && seq <= had+lacked) {
				t.Fatalf("message %d is expected: %v", seq, got)
			}
		}
		c.msg(2, 'b', 1, 0) // news is no part of the catch-up
		var got uint64
		for i := range lacked {
			link := rapid.IntRange(1, 2).Draw(t, "link")
			if reason := c.traced(link, had+i+1, nil).Reason; (reason == reasonCatchUp) != (link == 2) {
				t.Fatalf("a message on link %d comes by %q", link, reason)
			}
			if link == 2 {
				got++
			}
		}
		c.wait(time.Second)
		spans := slices.DeleteFunc(c.events, func(e Event) bool { return e.Kind != CaughtUp })
		if len(spans) != 1 || spans[0].Asked != lacked || spans[0].Got != got || !spans[0].Start.Equal(began) {
			t.Fatalf("%d of %d came from the new neighbor, and the spans are %+v", got, lacked, spans)
		}
	})
}
