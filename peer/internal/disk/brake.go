package disk

import (
	"sync/atomic"
	"time"
)

// stuckAfter is how long links wait for a disk that takes nothing.
const stuckAfter = time.Second

// Brake lets a slow disk make a slow peer: links wait with large reads while the disk is far behind. Otherwise a catch-up would
// outrun an SD card, and never be saved. A disk that fails or hangs holds nothing up. The zero value is released.
type Brake struct{ applied atomic.Pointer[braking] }

type braking struct {
	released chan struct{}
	until    time.Time
	syncs    uint64
}

// Set applies or releases the brake, for a disk that has had so many syncs. One goroutine at a time calls it.
func (b *Brake) Set(behind bool, syncs uint64) {
	before := b.applied.Load()
	switch {
	case behind && (before == nil || before.syncs != syncs):
		b.applied.Store(&braking{make(chan struct{}), time.Now().Add(stuckAfter), syncs})
	case !behind && before != nil:
		b.applied.Store(nil)
	default:
		return
	}
	if before != nil {
		close(before.released)
	}
}

// Wait returns when a link may read on: at the latest after the disk's next sync, so that the link stays alive.
func (b *Brake) Wait() {
	if now := b.applied.Load(); now != nil && time.Now().Before(now.until) {
		select {
		case <-now.released:
		case <-time.After(time.Until(now.until)):
		}
	}
}
