package disk

import (
	"sync/atomic"
	"time"
)

// stuckAfter is how long the Brake may pause reading from neighbors without a completed disk sync.
// After that, the disk counts as stuck and reading resumes.
const stuckAfter = time.Second

// Brake applies backpressure from the disk to the connections with neighbors (links). While the
// disk is far behind, each link pauses before a large read. Otherwise a peer that is catching up
// could receive messages faster than an SD card can write them, and they would leave memory
// unsaved. A disk that fails or hangs does not block the links. The zero value applies no
// backpressure.
type Brake struct{ applied atomic.Pointer[braking] }

type braking struct {
	released chan struct{}
	until    time.Time
	syncs    uint64
}

// Set applies the brake if behind is true, and releases it otherwise. syncs is the number of syncs so far, which shows whether
// the disk makes progress. Set must not be called concurrently.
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

// Wait blocks until a link may continue to read. It returns after the disk's next sync at the latest, so that the link does not
// time out.
func (b *Brake) Wait() {
	if now := b.applied.Load(); now != nil && time.Now().Before(now.until) {
		select {
		case <-now.released:
		case <-time.After(time.Until(now.until)):
		}
	}
}
