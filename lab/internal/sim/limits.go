package sim

import (
	"cmp"
	"time"

	"hearsay/internal/core/mesh"
	"hearsay/internal/quantity"
)

// This file computes each peer's retention limits. The World's Config has the default limits. A host's Options may
// raise or lower them.

// retain is how long the peer keeps a message.
func (h *Host) retain() time.Duration { return cmp.Or(h.options.Retain, h.w.cfg.Retain) }

// retainBytes is the size of the peer's log.
func (h *Host) retainBytes() quantity.Bytes {
	return cmp.Or(h.options.RetainBytes, h.w.cfg.RetainBytes)
}

// memory returns how many bytes of its log the peer holds in memory.
func (h *Host) memory() int {
	if h.disk == nil || h.w.cfg.Memory == 0 {
		return int(h.retainBytes())
	}
	return int(min(h.w.cfg.Memory, h.retainBytes()))
}

// outgrowsMemory reports whether the peer's disk keeps more than its memory.
func (h *Host) outgrowsMemory() bool { return h.memory() < int(h.retainBytes()) }

// laneBytes returns the size of the peer's log of transient messages, which normally shrinks with its memory. Consumer
// groups and presence rely on the smallest size that a real peer can have: one part of a long list of names takes 32 KiB.
// Presence needs no such minimum if the whole log is small, because such schedules have only short lists.
func (h *Host) laneBytes() int {
	share := h.memory() / mesh.TransientShare
	if h.w.hasGroup || h.w.hasPresence && h.outgrowsMemory() {
		return max(share, leastBytes)
	}
	return share
}
