package watch

import (
	"encoding/json"
	"slices"
	"sort"
	"time"
)

// The bounds of what can be replayed. The oldest goes first.
const (
	// HistoryFor is how far back the past can be shown.
	HistoryFor = 10 * time.Minute
	// HistoryBytes bounds the past, as JSON: ten minutes of twenty messages a second among fifty peers.
	HistoryBytes = 32 << 20
	// keyEvery is how often a whole topology is kept, from which a replay can begin.
	keyEvery = 10 * time.Second
	// replayBytes bounds one answer.
	replayBytes = 4 << 20
)

// history is the last ten minutes: now and then a whole State, and the Batches between.
type history struct {
	entries []Change
	bytes   int
	keyAt   time.Time
	unkeyed int // bytes of the batches since the last whole State
}

// Change is one Batch as JSON, or a State if key says so.
type Change struct {
	Seq  uint64
	at   time.Time
	key  bool
	JSON json.RawMessage
}

// Replay is a piece of the past: the topology at or before its beginning, and what changed after.
type Replay struct {
	Oldest  float64           `json:"oldest"` // how far back the past can be shown
	Newest  float64           `json:"newest"`
	State   json.RawMessage   `json:"state"`
	Batches []json.RawMessage `json:"batches"`
	More    bool              `json:"more"` // there would be more batches within the time asked for
}

func (h *history) add(e Change) {
	h.entries = append(h.entries, e)
	h.bytes += len(e.JSON)
	if e.key {
		h.keyAt = e.at
		h.unkeyed = 0
	} else {
		h.unkeyed += len(e.JSON)
	}
	h.trim(e.at)
}

// keyDue reports whether a whole State should be kept. One answer must reach from it to any moment before the next.
func (h *history) keyDue(now time.Time) bool {
	return len(h.entries) == 0 || h.unkeyed > replayBytes/2 || h.unkeyed > 0 && now.Sub(h.keyAt) >= keyEvery
}

// trim forgets the oldest, up to a State, so that what is left can be shown.
func (h *history) trim(now time.Time) {
	for h.bytes > HistoryBytes || now.Sub(h.entries[0].at) > HistoryFor {
		next := 1 + slices.IndexFunc(h.entries[1:], func(e Change) bool { return e.key })
		if next == 0 {
			return // the newest State, and all that followed it
		}
		for _, e := range h.entries[:next] {
			h.bytes -= len(e.JSON)
		}
		h.entries = slices.Delete(h.entries, 0, next)
	}
}

// after returns the batches after seq; ok is false if some of them are no longer kept.
func (h *history) after(seq uint64, most int) (list []Change, ok bool) {
	i := sort.Search(len(h.entries), func(i int) bool { return h.entries[i].Seq > seq })
	if i == 0 && len(h.entries) > 0 {
		return nil, false // the first is a State, whose last batch is not kept
	}
	for ; i < len(h.entries) && len(list) < most; i++ {
		if !h.entries[i].key {
			list = append(list, h.entries[i])
		}
	}
	return list, true
}

func (h *history) replay(from time.Time, d time.Duration) (r Replay) {
	r.Batches = []json.RawMessage{}
	if len(h.entries) == 0 {
		return r
	}
	r.Oldest, r.Newest = millis(h.entries[0].at), millis(h.entries[len(h.entries)-1].at)
	begin := 0
	for i, e := range h.entries {
		if e.at.After(from) && i > 0 {
			break
		}
		if e.key {
			begin = i
		}
	}
	r.State = h.entries[begin].JSON
	size := 0
	for _, e := range h.entries[begin+1:] {
		if e.key {
			continue
		}
		if e.at.After(from.Add(d)) {
			break
		}
		if size += len(e.JSON); size > replayBytes {
			r.More = true
			break
		}
		r.Batches = append(r.Batches, e.JSON)
	}
	return r
}
