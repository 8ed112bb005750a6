package plumtree

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/log/lack"
)

func TestANeighborThatIsBehindIsAnsweredOnceAtATime(t *testing.T) {
	c := newTalk(t, 2)
	c.say(2, "PRUNE")
	c.msg(1, 'a', 1, 0)
	c.wait(time.Second)
	c.said = nil
	for seq := uint64(2); seq < 10; seq++ {
		c.msg(1, 'a', seq, 0)
		c.say(2, fmt.Sprint("IHAVE a.", seq-1))
	}
	if answers := strings.Count(strings.Join(c.said, "\n"), "2 IHAVE"); answers != 1 {
		t.Errorf("%d answers: %q", answers, c.said)
	}
}

func TestALaggingNeighborIsToldOnceASecond(t *testing.T) {
	for _, perSecond := range []int{2, 10} {
		c := newTalk(t, 2)
		c.tree.Describe(2, lack.Neighbor{})
		c.msg(1, 'a', 1, 0)
		c.full(2, true)
		for i := range 5 * perSecond {
			c.wait(tellLagEvery / time.Duration(perSecond))
			c.msg(1, 'a', uint64(i+2), 0)
		}
		if reports := strings.Count(strings.Join(c.said, "\n"), "2 SKIP"); reports < 4 || reports > 5 {
			t.Errorf("%d reports in five seconds: %q", reports, c.said)
		}
	}
}
