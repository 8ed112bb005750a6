package rounds

import (
	"time"

	"hearsay/internal/core/wire"
)

// A peer that serves an anti-entropy round lists the topics in the hash buckets whose digests differ, and sends the latest
// value of each topic. It sends the values in batches, called slices, and the neighbor must request each slice. So a live
// message never queues behind more than one slice.

const (
	// sliceBytes is how many bytes of values a peer sends in answer to one request.
	sliceBytes = 64 << 10
	// roundPause is the minimum time between the starts of two rounds on one link, because each round scans the whole table.
	roundPause = 50 * time.Millisecond
)

// serveLink is the state of the round that one neighbor has requested.
type serveLink struct {
	sums     *wire.Sums    // the neighbor's bucket digests, for a round that has not started yet
	beginsAt time.Duration // the earliest time at which the next round may start

	topics     []string // the topics that remain to be sent
	complete   bool     // this peer's table was complete when the topics were listed
	wantsSlice bool
}

// take processes a SUMS frame, and reports whether the protocol allows it at this point.
func (s *serveLink) take(sums *wire.Sums) bool {
	if s.wantsSlice || sums == nil && len(s.topics) == 0 {
		return false
	}
	s.sums = sums
	s.wantsSlice = true
	return true
}

// serve sends a neighbor the slice that it has requested.
func (r *Rounds) serve(l *link) {
	s := &l.serve
	if !s.wantsSlice || s.sums != nil && !r.reached(s.beginsAt) {
		return
	}
	if s.sums != nil {
		r.beginRound(s)
	}
	var frames, body []byte
	for ; len(s.topics) > 0 && len(frames) < r.sliceBytes; s.topics = s.topics[1:] {
		v := r.table.Get(s.topics[0])
		if v == nil {
			continue
		}
		if v.Early {
			frames = wire.AppendNote(frames, wire.Note{Kind: noteEarly})
		}
		body = v.AppendCopy(body[:0], r.now)
		frames = wire.AppendValue(frames, v.Context, body)
		r.stats.Sent++
	}
	if len(frames) == 0 && len(s.topics) > 0 {
		return // The request stays open until the next value is no longer early.
	}
	s.wantsSlice = false
	if len(frames) > 0 {
		r.broadcast.Announce(l.conn)
	}
	r.sends = append(r.sends, Send{l.conn, wire.AppendSynced(frames, s.endSlice())})
	l.covered = l.covered || len(s.topics) == 0
	if len(s.topics) == 0 && l.ask.wanted {
		r.reached(r.now + roundPause) // this peer's own request may have been waiting for this round to end
	}
}

func (r *Rounds) beginRound(s *serveLink) {
	own := r.table.Sums()
	s.topics = nil
	for _, v := range r.table.Since(0) {
		if !v.Replaced && own[v.Bucket] != s.sums[v.Bucket] {
			s.topics = append(s.topics, v.Topic)
		}
	}
	s.sums = nil
	s.complete = r.completion.complete
	s.beginsAt = r.now + roundPause
}

func (s *serveLink) endSlice() wire.Synced {
	if len(s.topics) > 0 {
		return wire.SyncedSome
	}
	s.topics = nil
	if s.complete {
		return wire.SyncedComplete
	}
	return wire.SyncedAll
}
