package main

import (
	"context"
	"fmt"
	"strconv"
	"sync"

	"hearsay/peer/node"
)

// till sells tickets, and counts how many all tills have sold.
type till struct {
	node  *node.Node
	topic string // of the count that this till raises

	selling sync.Mutex
}

// sharedCount has the bug: all tills raise one value. Each side of a partition raises it by itself, and when the sides meet,
// the later write wins. The other side's sales are gone.
func sharedCount(string) string { return "sold/all" }

// ownCount is the mend: each till raises only its own value, so no two writes compete. The total is their sum.
func ownCount(name string) string { return "sold/" + name }

// openTill takes a node.Config from its caller, so that a test can pass one of labtest.
func openTill(cfg node.Config, topic func(name string) string) (*till, error) {
	n, err := node.Start(cfg)
	if err != nil {
		return nil, err
	}
	return &till{node: n, topic: topic(n.Name())}, nil
}

// sell counts one ticket, and returns the ID of the message that says so.
func (t *till) sell(ctx context.Context) (id string, err error) {
	t.selling.Lock()
	defer t.selling.Unlock()
	count, err := t.sum(ctx, t.topic)
	if err != nil {
		return "", err
	}
	// A till that has Config.Data syncs the sale to its disk before Send returns.
	receipt, err := t.node.Send(ctx, node.Post{Topic: t.topic, Keep: true, Text: []byte(strconv.Itoa(count + 1))})
	return receipt.ID(), err
}

// sold is how many tickets all tills have sold, as far as this one knows.
func (t *till) sold(ctx context.Context) (int, error) { return t.sum(ctx, "sold/+") }

func (t *till) sum(ctx context.Context, filter string) (total int, err error) {
	values, err := t.node.Values(ctx, filter)
	if err != nil {
		return 0, err
	}
	for _, v := range values {
		count, err := strconv.Atoi(string(v.Text))
		if err != nil {
			return 0, fmt.Errorf("%s is not a count: %w", v.Topic, err)
		}
		total += count
	}
	return total, nil
}
