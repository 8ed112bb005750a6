package sim

import (
	"cmp"
	"slices"
	"time"

	"hearsay/lab/quantity"
)

// This file computes each peer's retention limits. The World's Config has the default limits. A host's Options may
// raise or lower them.

// retain is how long the peer keeps a message.
func (h *Host) retain() time.Duration { return cmp.Or(h.options.Retain, h.w.cfg.Retain) }

// retainBytes is the size of the peer's log.
func (h *Host) retainBytes() quantity.Bytes {
	return cmp.Or(h.options.RetainBytes, h.w.cfg.RetainBytes)
}

// memory returns how many bytes of its log the peer holds in memory. A peer of an earlier release holds the whole log.
func (h *Host) memory() int {
	if h.disk == nil || h.options.Older || h.w.cfg.Memory == 0 {
		return int(h.retainBytes())
	}
	return int(min(h.w.cfg.Memory, h.retainBytes()))
}

// outgrowsMemory reports whether the peer's disk keeps more than its memory.
func (h *Host) outgrowsMemory() bool { return h.memory() < int(h.retainBytes()) }

// owedFor returns the age up to which the checker requires a message to be available, given a retention time. It is 90%
// of the retention time, minus clock drift, because peers only estimate a message's age.
func (j *worldJudge) owedFor(retain time.Duration) time.Duration {
	return retain*9/10 - j.ages.drifted(retain)
}

// window returns the age up to which this peer must be able to get a message. It uses the lower of the peer's own
// retention time and the simulation's default, because peers with the default must relay the message.
func (j *hostJudge) window() time.Duration {
	return j.host.w.judge.owedFor(min(j.host.retain(), j.host.w.cfg.Retain))
}

// room returns how many bytes of recent messages this peer must be able to get. It is the lower of the peer's own log
// size and the simulation's default.
func (j *hostJudge) room() quantity.Bytes { return min(j.host.retainBytes(), j.host.w.cfg.RetainBytes) }

// shouldKeep reports whether the peer has no reason to drop m: m is within the peer's retention time, and all messages
// published so far fit in the peer's log.
func (j *hostJudge) shouldKeep(m *Message) bool {
	h := j.host
	w := h.w
	return w.Now()-m.At <= w.judge.owedFor(h.retain()) && w.Ledger.bytes <= h.retainBytes() && !w.judge.tableFull()
}

// keepsLess reports whether the peer's retention time or size limit is below the World's.
func (j *hostJudge) keepsLess() bool {
	h := j.host
	return h.retain() < h.w.cfg.Retain || h.retainBytes() < h.w.cfg.RetainBytes
}

// drops reports whether the peer may have evicted m because its limits are below the World's.
func (j *hostJudge) drops(m *Message) bool { return j.keepsLess() && !j.shouldKeep(m) }

// beyondSome reports whether some peer with lower limits may have evicted m. The message can then travel only through
// other peers.
func (j *worldJudge) beyondSome(m *Message) bool {
	return slices.ContainsFunc(j.lesser, func(h *Host) bool { return h.judge.drops(m) })
}

// outlastsNeighbors reports whether the peer would still retain x, which has expired at peers with
// the World's retention time, and which no neighbor has.
func (j *hostJudge) outlastsNeighbors(x sentMessage, holds func(*Host) holdings) bool {
	h := j.host
	w := h.w
	age := w.Now() - w.judge.message(x).At
	if h.retain() <= w.cfg.Retain || age <= w.judge.window() || age > h.retain() {
		return false
	}
	return !slices.ContainsFunc(h.links, func(l linked) bool {
		far := j.neighbor(l)
		return far != nil && holds(far)[x]
	})
}

// canFetch reports whether this host has a path to a peer that retains x. Every peer on the path must have limits that
// let it retain x too.
func (j *hostJudge) canFetch(x sentMessage, holds func(*Host) holdings) bool {
	m := j.host.w.judge.message(x)
	reached := []*Host{j.host}
	for i := 0; i < len(reached); i++ {
		if holds(reached[i])[x] {
			return true
		}
		for _, l := range reached[i].links {
			if far := j.neighbor(l); far != nil && !far.judge.drops(m) && !slices.Contains(reached, far) {
				reached = append(reached, far)
			}
		}
	}
	return false
}

// cachedHolds returns a caching version of hostJudge.holds, which reads each disk only once. The cache is valid for one
// instant.
func cachedHolds() func(*Host) holdings {
	known := map[*Host]holdings{}
	return func(h *Host) holdings {
		if known[h] == nil {
			known[h] = h.judge.holds()
		}
		return known[h]
	}
}
