package node

import (
	"context"
	"time"

	"hearsay/peer/wire"
)

// PublishAtOnce publishes as many of the texts as there is room for, in one call, which no program can.
func (n *Node) PublishAtOnce(texts [][]byte) (published int) {
	q := &n.outgoing
	if err := q.lock(context.Background()); err != nil {
		panic(err)
	}
	defer q.mu.Unlock()
	for _, text := range texts {
		if q.room != nil {
			break
		}
		n.add(q, nil, text, wire.Context{}, "")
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
	n.add(q, nil, text, wire.Context{}, "")
	return time.Now()
}
