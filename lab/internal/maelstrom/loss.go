package maelstrom

import (
	"fmt"
	"time"

	"hearsay/lab/fleet"
)

// Loss is what the clients have seen of a broadcast value that a node lacks.
type Loss struct {
	// Example has the broadcast and the node's last read. The caller adds the text.
	Example fleet.NodeExample
	// Late is the time from the start of the last read until a message delivered the value. It is zero if no message has
	// done so.
	Late time.Duration
}

// Loss describes how a node lacks the value of the nth broadcast, which counts from 1.
func (c *Cluster) Loss(nth, number int) Loss {
	v := c.values[nth-1]
	n := c.nodes[number-1]
	loss := Loss{Example: fleet.NodeExample{Anomaly: anomalyLost, Operations: []fleet.NodeOperation{v.broadcast}}}
	// Maelstrom counts a value as lost only if the very last read of any node lacks it.
	_, loss.Example.BeyondMaelstrom = v.sightings.latency()
	if read := n.lastRead; !read.Began.IsZero() {
		read.Text = fmt.Sprintf("final read lacks %d", v.number())
		read.Culprit = true
		loss.Example.Operations = append(loss.Example.Operations, read)
		if h := n.holding(v.index); h.span != 0 {
			loss.Late = max(0, h.since.Sub(read.Began))
		}
	}
	loss.Example = CompleteExample(loss.Example)
	return loss
}

// noteBroadcast records the current outcome of a broadcast request.
func (c *Cluster) noteBroadcast(r *request, outcome fleet.NodeOutcome) {
	r.value.broadcast = c.requestRow(r, outcome, fmt.Sprintf("broadcast %d", r.value.number()))
}
