package hook

import (
	"context"
	"time"

	"hearsay/peer/api"
	"hearsay/peer/node"
)

const (
	// kindRecovered is the Event.Kind of a message from before the peer's start, which it has from its disk or from a neighbor.
	kindRecovered = "recovered"
	// startMargin is how long after its start a peer may still take a message for older than itself.
	startMargin = time.Second
	// crowdedFor is how long old messages wait while the lab is behind, so that they do not push new events out.
	crowdedFor = 10 * time.Millisecond
)

// tellRecovered tells the lab which messages from before its start the peer can give to a reader, until the peer ends.
// Config.Watch sees none of them.
func (s *Session) tellRecovered(n *node.Node) {
	until := time.Now().Add(startMargin)
	sub := n.SubscribeWith(node.SubscribeOptions{History: true})
	defer sub.Close()
	for m := range sub.All(context.Background()) {
		if m.Published.After(until) {
			continue
		}
		for s.out.crowded() {
			select {
			case <-s.end:
				return
			case <-time.After(crowdedFor):
			}
		}
		s.out.told(&Event{Kind: kindRecovered, At: time.Now(), Message: &api.Message{ID: m.ID(), Seq: m.Seq, Hops: m.Hops}})
	}
}

// crowded reports whether half of the queue is taken.
func (w *writer) crowded() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.bytes > w.limit/2
}
