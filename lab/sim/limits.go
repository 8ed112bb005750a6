package sim

import (
	"cmp"
	"slices"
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

// owedFor is a retention, less the error in peers' idea of a message's age.
func (j *worldJudge) owedFor(retain time.Duration) time.Duration {
	return retain*9/10 - j.ages.drifted(retain)
}

// window is how long a message is owed to the peer. A longer retention than the World's adds nothing, since other peers must
// pass the message on.
func (j *hostJudge) window() time.Duration {
	return j.host.w.judge.owedFor(min(j.host.retain(), j.host.w.cfg.Retain))
}

// room is how many bytes of messages are owed to the peer, likewise.
func (j *hostJudge) room() quantity.Bytes { return min(j.host.retainBytes(), j.host.w.cfg.RetainBytes) }

// shouldKeep reports whether a message is within the peer's own limits, even if all that was ever published is in its log.
func (j *hostJudge) shouldKeep(m *Message) bool {
	h := j.host
	w := h.w
	return w.Now()-m.At <= w.judge.owedFor(h.retain()) && w.Ledger.bytes <= h.retainBytes() && !w.judge.tableFull()
}

// keepsLess reports whether the peer has a lower limit than most.
func (j *hostJudge) keepsLess() bool {
	h := j.host
	return h.retain() < h.w.cfg.Retain || h.retainBytes() < h.w.cfg.RetainBytes
}

// drops reports whether such a limit may have cost the peer a message.
func (j *hostJudge) drops(m *Message) bool { return j.keepsLess() && !j.shouldKeep(m) }

// beyondSome reports whether a peer that keeps less than most may have dropped a message. It then comes only by way of others.
func (j *worldJudge) beyondSome(m *Message) bool {
	return slices.ContainsFunc(j.lesser, func(h *Host) bool { return h.judge.drops(m) })
}

// canFetch reports whether a peer keeps a message that h reaches through peers which should keep it too.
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

// cachedHolds returns hostJudge.holds for one instant, which reads each disk only once.
func cachedHolds() func(*Host) holdings {
	known := map[*Host]holdings{}
	return func(h *Host) holdings {
		if known[h] == nil {
			known[h] = h.judge.holds()
		}
		return known[h]
	}
}
