package sim

import "time"

// The brake of package node: links wait with large reads while the disk is far behind. It is simulated where the disk keeps more
// than memory.

// These are package node's.
const (
	brakeShare = 16          // of memory may be unsaved before links wait
	stuckAfter = time.Second // links wait no longer for a disk that takes nothing
	readSize   = 64 << 10    // the most that one read takes
	largeRead  = 2 << 10     // after a read of this size, the next one heeds the brake
)

// brake is the state of one run. The zero value is released.
type brake struct {
	applied bool
	syncs   uint64  // of the disk, when it was applied
	until   int64   // when links stop waiting
	waiting []*pipe // each has something to read
}

// setBrake applies or releases the brake. Each sync lets the links read once more.
func (st *hostStorage) setBrake() {
	h := st.host
	if !h.outgrowsMemory() {
		return
	}
	b := &st.saving.brake
	status := st.saving.saver.Status()
	behind := h.publisher.out.box.Unsaved() > h.memory()/brakeShare && st.saving.acks.Err() == nil
	if behind == b.applied && (!behind || status.Syncs == b.syncs) {
		return
	}
	b.applied = behind
	b.syncs = status.Syncs
	b.until = h.w.now + int64(stuckAfter)
	b.release(h.w)
}

// brakes reports whether a pipe must wait with its next read. If so, it is looked at again when the wait ends.
func (st *hostStorage) brakes(p *pipe) bool {
	if !p.busy || st.saving == nil {
		return false
	}
	w := st.host.w
	b := &st.saving.brake
	if !b.applied || w.now >= b.until {
		return false
	}
	if len(b.waiting) == 0 {
		until := b.until
		w.After(time.Duration(until-w.now), func() {
			if b.until == until {
				b.release(w)
			}
		})
	}
	p.waiting = true
	b.waiting = append(b.waiting, p)
	return true
}

func (b *brake) release(w *World) {
	for _, p := range b.waiting {
		p.busy = false
		p.waiting = false
		p.schedule(w)
	}
	b.waiting = nil
}
