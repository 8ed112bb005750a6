package plumtree

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"hearsay/internal/core/log/lack"
	"hearsay/internal/core/wire"
)

func TestAVerdictNeedsTheWordOfEveryNeighborThatStays(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		others := rapid.SliceOfN(rapid.SampledFrom([]string{"answers", "silent", "breaks", "visitor"}), 0, 3).Draw(t, "others")
		neighbors := append([]string{"answers"}, others...)
		c := newTalk(t, len(neighbors))
		for i, kind := range neighbors {
			c.tree.Describe(wire.Conn(i+1), lack.Neighbor{Visitor: kind == "visitor"})
		}
		c.tree.SenderUp(c.now, 9)
		c.wait(time.Second)
		asked := c.tree.at(c.now)
		verdict := func() lack.Verdict {
			c.tree.Advance(c.now)
			return c.tree.word.heardSince(asked)
		}
		if !verdict().Wait {
			t.Fatal("the verdict precedes all answers")
		}
		c.tree.Effects()
		c.wait(time.Millisecond)
		var soon, final lack.Verdict
		for i, kind := range neighbors {
			switch kind {
			case "answers":
				c.tree.TakeNote(wire.Conn(i+1), wire.Note{Kind: noteTold})
			case "silent":
				soon.Wait = true
				final.Cause = lack.Unreached
			case "breaks":
				c.down(i + 1)
				soon.Cause = lack.Unreached
				final.Cause = lack.Unreached
			}
		}
		if got := verdict(); got != soon {
			t.Fatalf("after the answers: %+v, want %+v", got, soon)
		}
		c.wait(unclaimedPatience)
		if got := verdict(); got != final {
			t.Fatalf("after the timeout: %+v, want %+v", got, final)
		}
	})
}

func TestASenderTakesNoMessage(t *testing.T) {
	c := newTalk(t, 0, func(c *Config) { c.SendOnly = true })
	c.up(1, time.Hour)
	c.say(1, "IHAVE")
	c.said = nil
	c.msg(1, 'a', 1, 0)
	c.old(1, 'b', 1, time.Second)
	c.say(1, "IHAVE c.3")
	c.wait(time.Second)
	c.want("it neither delivers nor grafts")
}
