package plumtree

import (
	"bytes"
	"fmt"
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/log/lack"
	"hearsay/internal/core/wire"
)

// relayed has link 1 bring a message with a time to live, and returns the notes and times to live that each other link is sent.
func (c *talk) relayed(seq uint64, ttl time.Duration) map[wire.Conn][]string {
	body := wire.AppendHead(nil, &wire.Head{Topic: "door", TTL: ttl})
	sealer := wire.NewSealer(letter('a'))
	sealer.Seal(body, seq)
	m := wire.Frame{Verb: wire.VerbMsg, Msg: wire.Msg{Time: c.clock(0), Hops: 1, Seq: seq, Body: append(body, "open"...)}}
	c.tree.Receive(c.now, 1, &m, c.now)
	got := map[wire.Conn][]string{}
	for _, s := range c.tree.Effects().Sends {
		var f wire.Frame
		for rest := s.Frames; len(rest) > 0; {
			n, err := wire.Decode(rest, &f)
			if err != nil {
				c.t.Fatalf("%v", err)
			}
			rest = rest[n:]
			if note, ok := f.Note(); ok {
				got[s.Conn] = append(got[s.Conn], fmt.Sprint(note.Kind, " ", note.Count, " ", note.Age))
			} else if f.Verb == wire.VerbMsg && bytes.HasSuffix(f.Msg.Body, []byte("open")) {
				head, _ := wire.ParseHead(f.Msg.Body[:sealer.HeadLen(f.Msg.Body, seq)])
				got[s.Conn] = append(got[s.Conn], fmt.Sprint(head.Topic, " ", head.TTL))
			}
		}
	}
	return got
}

func TestAHoldTravelsAsANoteOrAsAShorterTimeToLive(t *testing.T) {
	const withNotes, without = 2, 3
	c := newTalk(t, 3)
	c.tree.Describe(withNotes, lack.Neighbor{})
	for i, step := range []struct {
		said               *wire.Note
		ttl                time.Duration
		withNotes, without []string
	}{
		{&wire.Note{Kind: noteHeld, Count: 1, Age: time.Hour}, 3 * time.Hour, []string{"held 1 1h0m0s", "door 3h0m0s"}, []string{"door 2h0m0s"}},
		{nil, time.Minute, []string{"door 1m0s"}, []string{"door 1ms"}},
		{&wire.Note{Kind: noteHeld}, time.Minute, []string{"held 0 0s", "door 1m0s"}, []string{"door 1m0s"}},
	} {
		if step.said != nil {
			c.tree.TakeNote(1, *step.said)
		}
		got := c.relayed(uint64(i+1), step.ttl)
		if !slices.Equal(got[withNotes], step.withNotes) || !slices.Equal(got[without], step.without) {
			t.Errorf("message %d is relayed as %v", i+1, got)
		}
	}
	list := c.tree.log.Read(&c.reader, nil, 10)
	if len(list) != 2 || !list[0].Late || c.now.Sub(list[0].Published).Round(time.Second) != time.Hour || list[1].Seq != 3 || list[1].Late {
		t.Errorf("it delivers %+v", list)
	}
}
