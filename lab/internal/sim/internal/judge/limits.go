package judge

import (
	"slices"
	"time"

	"hearsay/internal/quantity"
)

// This file decides which messages a peer must have, given its own retention limits and those of the other peers.

// retain is how long the peer keeps a message.
func (h *Host) retain() time.Duration { return h.options.Retain }

// retainBytes is the size of the peer's log.
func (h *Host) retainBytes() quantity.Bytes { return h.options.RetainBytes }

// owedFor returns the age up to which the checker requires a message to be available, given a retention time. It is 90%
// of the retention time, minus clock drift, because peers only estimate a message's age.
func (w *World) owedFor(retain time.Duration) time.Duration {
	return retain*9/10 - w.ages.drifted(retain)
}

// window returns the age up to which this peer must be able to get a message. It uses the lower of the peer's own
// retention time and the simulation's default, because peers with the default must relay the message.
func (h *Host) window() time.Duration {
	return h.w.owedFor(min(h.retain(), h.w.cfg.Retain))
}

// room returns how many bytes of recent messages this peer must be able to get. It is the lower of the peer's own log
// size and the simulation's default.
func (h *Host) room() quantity.Bytes { return min(h.retainBytes(), h.w.cfg.RetainBytes) }

// shouldKeep reports whether the peer has no reason to drop m: m is within the peer's retention time, and all messages
// published so far fit in the peer's log.
func (h *Host) shouldKeep(m *Message) bool {
	w := h.w
	return w.now-m.At <= w.owedFor(h.retain()) && w.Ledger.bytes <= h.retainBytes() && !w.tableFull()
}

// keepsLess reports whether the peer's retention time or size limit is below the World's.
func (h *Host) keepsLess() bool {
	return h.retain() < h.w.cfg.Retain || h.retainBytes() < h.w.cfg.RetainBytes
}

// drops reports whether the peer may have evicted m because its limits are below the World's.
func (h *Host) drops(m *Message) bool { return h.keepsLess() && !h.shouldKeep(m) }

// beyondSome reports whether some peer with lower limits may have evicted m. The message can then travel only through
// other peers.
func (w *World) beyondSome(m *Message) bool {
	return slices.ContainsFunc(w.lesser, func(h *Host) bool { return h.drops(m) })
}

// outlastsNeighbors reports whether the peer would still retain x, which has expired at peers with
// the World's retention time, and which no neighbor has.
func (h *Host) outlastsNeighbors(x sentMessage, holds func(*Host) holdings) bool {
	w := h.w
	age := w.now - w.message(x).At
	if h.retain() <= w.cfg.Retain || age <= w.window() || age > h.retain() {
		return false
	}
	return !slices.ContainsFunc(h.links, func(l linked) bool {
		far := h.neighbor(l)
		return far != nil && holds(far)[x]
	})
}

// canFetch reports whether this host has a path to a peer that retains x. Every peer on the path must have limits that
// let it retain x too.
func (h *Host) canFetch(x sentMessage, holds func(*Host) holdings) bool {
	m := h.w.message(x)
	reached := []*Host{h}
	for i := 0; i < len(reached); i++ {
		if holds(reached[i])[x] {
			return true
		}
		for _, l := range reached[i].links {
			if far := h.neighbor(l); far != nil && !far.drops(m) && !slices.Contains(reached, far) {
				reached = append(reached, far)
			}
		}
	}
	return false
}

// cachedHolds returns a caching version of Host.holds, which reads each disk only once. The cache is valid for one
// instant.
func cachedHolds() func(*Host) holdings {
	known := map[*Host]holdings{}
	return func(h *Host) holdings {
		if known[h] == nil {
			known[h] = h.holds()
		}
		return known[h]
	}
}
