package node

import (
	"context"
	"log/slog"
	"sync"
)

// maxQueuedWarnings is how many records wait for a default logger that is blocked. Later ones are dropped.
const maxQueuedWarnings = 64

// defaultLog returns the logger of a node without Config.Log.
func defaultLog() *slog.Logger {
	return slog.New(warningsOnly{slog.Default().Handler(), &warningQueue{}})
}

// warningsOnly passes warnings and errors to a handler. A program that has not asked for a log
// should learn that its disk is failing, but not of each new link.
type warningsOnly struct {
	slog.Handler
	queue *warningQueue
}

func (h warningsOnly) Enabled(ctx context.Context, level slog.Level) bool {
	return level >= slog.LevelWarn && h.Handler.Enabled(ctx, level)
}

// Handle does not wait for the handler. The event loop logs, and a program's default logger may
// publish each line through this very node.
func (h warningsOnly) Handle(ctx context.Context, record slog.Record) error {
	record = record.Clone()
	h.queue.add(func() { _ = h.Handler.Handle(ctx, record) }) // slog itself ignores this error
	return nil
}

func (h warningsOnly) WithAttrs(attrs []slog.Attr) slog.Handler {
	return warningsOnly{h.Handler.WithAttrs(attrs), h.queue}
}

func (h warningsOnly) WithGroup(name string) slog.Handler {
	return warningsOnly{h.Handler.WithGroup(name), h.queue}
}

// warningQueue writes records in their order, on a goroutine that lives while any of them waits.
type warningQueue struct {
	mu     sync.Mutex
	writes []func() // the first is running
}

func (q *warningQueue) add(write func()) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.writes) == 0 {
		go q.run(write)
	}
	if len(q.writes) < maxQueuedWarnings {
		q.writes = append(q.writes, write)
	}
}

func (q *warningQueue) run(write func()) {
	for write != nil {
		write()
		write = q.next()
	}
}

// next removes the write that has ended, and returns the following one or nil.
func (q *warningQueue) next() func() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.writes = q.writes[1:]
	if len(q.writes) == 0 {
		return nil
	}
	return q.writes[0]
}
