package rounds

import (
	"time"

	"hearsay/peer/wire"
)

// A neighbor that is asked lists the topics of the buckets that differ, and sends the latest value of each. It sends a slice
// only when it is asked for one, so messages never wait behind more.

const (
	// sliceBytes is the size of a slice.
	sliceBytes = 64 << 10
	// roundPause lies between the beginnings of two rounds on one link, since each takes a pass through the table.
	roundPause = 50 * time.Millisecond
)

// serveLink is the round that one neighbor has asked for.
type serveLink struct {
	sums     *wire.Sums    // of a round that has yet to begin
	beginsAt time.Duration // it does not begin before

	topics     []string // that have yet to be sent
	complete   bool     // our table was, when they were listed
	wantsSlice bool
}

// take takes a SUMS, and reports whether it is in turn.
func (s *serveLink) take(sums *wire.Sums) bool {
	if s.wantsSlice || sums == nil && len(s.topics) == 0 {
		return false
	}
	s.sums = sums
	s.wantsSlice = true
	return true
}

// serve sends a neighbor the slice that it has asked for.
func (r *Rounds) serve(l *link) {
	s := &l.serve
	if !s.wantsSlice || s.sums != nil && !r.reached(s.beginsAt) {
		return
	}
	if s.sums != nil {
		r.beginRound(s)
	}
	s.wantsSlice = false
	var frames, body []byte
	for ; len(s.topics) > 0 && len(frames) < r.sliceBytes; s.topics = s.topics[1:] {
		if v := r.table.Get(s.topics[0]); v != nil {
			body = v.AppendCopy(body[:0], r.now)
			frames = wire.AppendValue(frames, v.Context, body)
			r.stats.Sent++
		}
	}
	if len(frames) > 0 {
		r.broadcast.Announce(l.conn)
	}
	r.sends = append(r.sends, Send{l.conn, wire.AppendSynced(frames, s.endSlice())})
	l.covered = l.covered || len(s.topics) == 0
	if len(s.topics) == 0 && l.ask.wanted {
		r.reached(r.now + roundPause) // our own round may have waited for this one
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
