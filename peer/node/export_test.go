package node

import (
	"context"
)

// PublishAll publishes as many of the texts as there is room for, in one call, which no program can.
func (n *Node) PublishAll(texts [][]byte) (published int) {
	q := &n.outgoing
	if err := q.lock(context.Background()); err != nil {
		panic(err)
	}
	defer q.mu.Unlock()
	for _, text := range texts {
		if q.room != nil {
			break
		}
		q.add(publication{text: text})
		published++
	}
	return published
}
