package hook

import (
	"context"
	"errors"
	"sync"

	"hearsay/peer/api"
	"hearsay/peer/node"
)

// labWorker holds the consumer group member that the lab uses to receive and acknowledge messages.
type labWorker struct {
	mu      sync.Mutex
	present *membership
}

// membership is the state of one consumer group member. labWorker.mu guards it.
type membership struct {
	number  int
	leave   context.CancelFunc
	worker  *node.Worker   // nil until the member has joined its group
	waiting []node.Message // received but unacknowledged messages; the group's window limits their number
	handled int
	err     error // why the member has stopped; nil while it runs
}

// work acknowledges messages up to c.Handled, and returns the unacknowledged messages that are available now. It does not wait
// for more.
func (w *labWorker) work(n *node.Node, c *Cursor) (*Batch, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.present != nil && c.Subscription < w.present.number {
		return nil, errors.New("that member has ended")
	}
	if w.present == nil || c.Subscription > w.present.number {
		w.join(n, c)
	}
	m := w.present
	if m.err != nil {
		return &Batch{Ended: m.err.Error()}, nil
	}
	if m.worker == nil {
		return &Batch{}, nil
	}
	count := c.Handled - m.handled
	if count < 0 || count > len(m.waiting) {
		return nil, errors.New("the request does not follow the last one")
	}
	if err := m.worker.Confirm(count); err != nil {
		return nil, err
	}
	m.handled += count
	m.waiting = m.waiting[count:]
	jobs := &Batch{Admitted: true}
	jobs.Missed, jobs.Gaps = m.worker.Lost()
	for i, size := 0, 0; i < len(m.waiting) && size < maxReadBytes; i++ {
		jobs.Messages = append(jobs.Messages, api.ToMessage(&m.waiting[i]))
		size += weight(&m.waiting[i])
	}
	return jobs, nil
}

// join replaces the current group member with a new one. The new member's goroutine runs until the next join, or until the node
// stops.
func (w *labWorker) join(n *node.Node, c *Cursor) {
	if w.present != nil {
		w.present.leave()
	}
	ctx, leave := context.WithCancel(context.Background())
	m := &membership{number: c.Subscription, leave: leave}
	w.present = m
	options := node.GroupOptions{Name: c.Group, Share: c.Share, Label: "lab"}
	go func() {
		err := w.collect(ctx, n, m, options)
		w.mu.Lock()
		defer w.mu.Unlock()
		m.err = err
	}()
}

// collect joins the consumer group, and appends the messages that it receives to m.waiting until the member stops.
func (w *labWorker) collect(ctx context.Context, n *node.Node, m *membership, options node.GroupOptions) error {
	worker, err := n.Join(ctx, options)
	if err != nil {
		return err
	}
	defer worker.Close()
	var batch []node.Message
	for err == nil {
		w.mu.Lock()
		m.worker = worker
		m.waiting = append(m.waiting, batch...)
		w.mu.Unlock()
		batch, err = worker.Next(ctx)
	}
	return err
}
