package sim

import (
	"cmp"
	"time"

	"hearsay/lab/quantity"
)

// What each peer keeps. The World's Config has the limits of most peers, and a host's Options may differ in both directions.

// retain is how long the peer keeps a message.
func (h *Host) retain() time.Duration { return cmp.Or(h.options.Retain, h.w.cfg.Retain) }

// retainBytes is the size of the peer's log.
func (h *Host) retainBytes() quantity.Bytes {
	return cmp.Or(h.options.RetainBytes, h.w.cfg.RetainBytes)
}

// memory is how many bytes of its log the peer holds in memory. A peer of an earlier release holds all.
func (h *Host) memory() int {
	if h.disk == nil || h.options.Older || h.w.cfg.Memory == 0 {
		return int(h.retainBytes())
	}
	return int(min(h.w.cfg.Memory, h.retainBytes()))
}

// outgrowsMemory reports whether the peer's disk keeps more than its memory.
func (h *Host) outgrowsMemory() bool { return h.memory() < int(h.retainBytes()) }

// window is how long a message is owed to the peer. A longer retention than the World's adds nothing, since other peers must
// pass the message on.
func (h *Host) window() time.Duration {
	retain := min(h.retain(), h.w.cfg.Retain)
	return retain*9/10 - h.w.drifted(retain)
}

// room is how many bytes of messages are owed to the peer, likewise.
func (h *Host) room() quantity.Bytes { return min(h.retainBytes(), h.w.cfg.RetainBytes) }
