package disk

import (
	"slices"
	"sync"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/segment"
)

const (
	// fetchers is the number of pages that are read concurrently, so that one slow read does not block all readers.
	fetchers = 2
	// A background read (journal.Fetch.Idle) verifies stored data, and no subscriber waits for it.
	// It starts after a pause of idleShare times the duration of the previous one, and at least
	// idlePause. So such reads take at most about 5% of the disk's time.
	idlePause = time.Second
	idleShare = 20
)

// Fetcher runs the log's disk reads in the order in which they were queued. It has goroutines and buffers only while it has
// work.
type Fetcher struct {
	pagers sync.Pool
	done   func(*journal.Fetch)

	mu      sync.Mutex
	queue   []*journal.Fetch // bounded, because each reader of the log has at most one read pending
	running int
	idle    *time.Timer
	pause   time.Duration
	working sync.WaitGroup
	closed  bool
}

// NewFetcher returns a Fetcher that calls done after each fetch has finished.
func NewFetcher(files, indexes segment.Disk, done func(*journal.Fetch)) *Fetcher {
	return &Fetcher{done: done, pause: idlePause, pagers: sync.Pool{New: func() any { return segment.NewPager(files, indexes) }}}
}

// Add queues f. A background read is queued only after a pause.
func (r *Fetcher) Add(f *journal.Fetch) {
	if !f.Idle() {
		r.enqueue(f)
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.idle = time.AfterFunc(r.pause, func() { r.enqueue(f) })
}

func (r *Fetcher) enqueue(f *journal.Fetch) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.queue = append(r.queue, f)
	if r.running < fetchers && !r.closed {
		r.running++
		r.working.Go(r.work)
	}
}

func (r *Fetcher) work() {
	for f := r.next(); f != nil; f = r.next() {
		began := time.Now()
		r.Run(f)
		if f.Idle() {
			r.mu.Lock()
			r.pause = max(idlePause, idleShare*time.Since(began))
			r.mu.Unlock()
		}
		r.done(f)
	}
}

func (r *Fetcher) next() *journal.Fetch {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.queue) == 0 {
		r.running--
		return nil
	}
	f := r.queue[0]
	r.queue = slices.Delete(r.queue, 0, 1)
	return f
}

// Run runs a fetch on the caller's goroutine.
func (r *Fetcher) Run(f *journal.Fetch) {
	pager := r.pagers.Get().(*segment.Pager)
	defer r.pagers.Put(pager)
	f.Run(pager)
}

// Close cancels a background read that is still in its pause, and waits for the queued fetches. It may be called more than once.
func (r *Fetcher) Close() {
	r.mu.Lock()
	r.closed = true
	if r.idle != nil {
		r.idle.Stop()
	}
	r.mu.Unlock()
	r.working.Wait()
}
