package site

import (
	"context"
	"sync"
	"time"
)

// cache holds the last result of one query to the peer. All open pages share it. The zero value is empty.
type cache[T any] struct {
	mu    sync.Mutex // mu is held during a query, so only one runs at a time.
	value T
	err   error
	until time.Time
}

// get returns the cached result, and calls read first if that result has expired. read also returns how long its result
// stays valid. read continues even if ctx is canceled, because other pages may be waiting for the result.
func (c *cache[T]) get(ctx context.Context, read func(context.Context) (T, time.Duration, error)) (T, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Now().Before(c.until) {
		return c.value, c.err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), patience)
	defer cancel()
	began := time.Now()
	var good time.Duration
	c.value, good, c.err = read(ctx)
	if c.err != nil {
		good = max(time.Second, time.Since(began))
	}
	c.until = time.Now().Add(good)
	return c.value, c.err
}
