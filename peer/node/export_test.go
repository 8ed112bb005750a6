package node

import (
	"context"
	"errors"
	"time"

	"hearsay/internal/outbox"
	"hearsay/peer/wire"
)

// PublishAtOnce publishes as many of the texts as there is room for, in one call, which no program can.
func (n *Node) PublishAtOnce(texts [][]byte) (published int) {
	q := &n.outgoing
	if _, err := n.Publish(context.Background(), texts[0]); err != nil { // it waits for room
		panic(err)
	}
	published++
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, text := range texts[1:] {
		if _, err := q.AcceptText(text, wire.Context{}); err != nil {
			break
		}
		q.added(outbox.Events)
		published++
	}
	return published
}

// PublishAfterStall stalls the loop just before it takes what waits, as SIGSTOP may. At the end of the stall it publishes text,
// and returns that time.
func (n *Node) PublishAfterStall(stall time.Duration, text []byte) time.Time {
	q := &n.outgoing
	q.mu.Lock()
	defer q.mu.Unlock()
	q.signal()
	time.Sleep(stall)
	if _, err := q.AcceptText(text, wire.Context{}); err != nil {
		panic(err)
	}
	q.signal()
	return time.Now()
}

// keepAhead sets a value as a node does whose wall clock is ahead.
func (n *Node) keepAhead(by time.Duration, topic string, text []byte) error {
	var refusal error
	err := n.call(context.Background(), func(now time.Time) {
		n.mesh.Log().FollowClock(by)
		_, refusal = n.outgoing.acceptValue(context.Background(), now, &outbox.Post{Topic: topic, Keep: true, Text: text})
		n.mesh.Log().FollowClock(0)
	})
	return errors.Join(err, refusal)
}
