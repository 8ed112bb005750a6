package overlay

import (
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

func TestAHealKnowsTheLastSignOfLife(t *testing.T) {
	c := newTalk(t, sampled, slots(2, 2))
	c.dials('n', 1)
	c.dials('o', 2)
	heard := c.now
	c.now = c.now.Add(700 * time.Millisecond)
	c.closed(1, wire.ReasonReset)
	noticed := c.now
	c.now = c.now.Add(time.Millisecond)
	c.closed(3, wire.ReasonRefused) // the dial to the lost neighbor
	healed := c.event(Healed)
	if !healed.LastHeard.Equal(heard) || !healed.Start.Equal(noticed) || healed.Neighbors != 1 {
		t.Errorf("the healing is told as %+v, want a last sign of life at %v and one neighbor", healed, heard)
	}
}
