package site

import (
	"context"
	"errors"
	"sync"
	"time"
)

// cache is the last reading of one part of a site, which all pages share. The zero value has none.
type cache[T any] struct {
	mu    sync.Mutex // held during a reading, so there is one at a time
	value T
	err   error
	until time.Time
}

// get returns the last reading, or a new one once that is too old. Read says for how long its result is good. It goes on if the page
// that has asked is closed, since others may wait for it.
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
		c.err = errors.New(installed(c.err.Error()))
		good = max(time.Second, time.Since(began))
	}
	c.until = time.Now().Add(good)
	return c.value, c.err
}
