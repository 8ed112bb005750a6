// Package uploads decides which of the large packets that clients are sending may use more memory.
// The package is pure.
//
// An upload gets its memory in pieces, as its bytes arrive. Only one that begins fast gets all at
// once, if half of the limit then remains free. Three rules bound the total:
//
//   - An upload continues if it fits into half of the limit, together with the full sizes of the
//     uploads that are ahead of it. So a burst is read a few packets at a time, oldest first. An
//     upload that is much slower is not ahead, so a fast client does not wait for a slow one.
//   - No upload continues while older, complete packets fill a quarter of the limit. They wait for
//     the node, which takes one at a time, so further ones may as well stay in their sockets.
//   - Slow uploads are overtaken, so they can fill the whole limit. If no upload is about to free
//     memory then, the worst one is evicted.
package uploads

import (
	"slices"
	"time"
)

const (
	// Grace is how long a client may keep the server waiting before it can count as slow. It is a
	// guess: longer than a TCP retransmission on a LAN, and short for a client that waits behind it.
	Grace = 500 * time.Millisecond
	// muchSlower is the factor in speed or in remaining time from which an upload is overtaken.
	muchSlower = 4
	// fastWithin is how long an upload may have kept the server waiting to get all its memory at once.
	fastWithin = Grace / 10
	// silentAfter is the pause from which an upload is evicted before those that make progress.
	silentAfter = 2 * time.Second
)

// Queue has the uploads that share one limit.
type Queue struct {
	// Limit is the most bytes that all uploads hold. It must be at least twice the largest packet.
	Limit int

	list []*Upload // oldest first
	held int       // the sum of Upload.held
}

// Upload is one packet, from its first bytes until the server has handled it.
type Upload struct {
	size    int // the packet's size
	missing int // the bytes that have yet to arrive
	held    int // the memory that Ask has granted
	speed   speed

	queued  bool // The last Ask found no room beside the uploads that are ahead.
	evicted bool
}

// Begin adds a packet of the given size, of which some bytes have arrived.
func (q *Queue) Begin(size, arrived int) *Upload {
	u := &Upload{size: size, missing: size - arrived}
	q.list = append(q.list, u)
	return u
}

// End removes u, and frees its memory.
func (q *Queue) End(u *Upload) {
	q.list = slices.DeleteFunc(q.list, func(other *Upload) bool { return other == u })
	q.held -= u.held
}

// Held returns the memory of all uploads.
func (q *Queue) Held() int { return q.held }

// BeginRead records that the server waits for the client from now on.
func (u *Upload) BeginRead(now time.Time) { u.speed.readingSince = now }

// EndRead records that the read has returned some bytes.
func (u *Upload) EndRead(now time.Time, bytes int) {
	u.speed.endRead(now, bytes)
	u.missing -= bytes
}

// secondsLeft is a cautious estimate of how long the rest of the packet takes.
func (u *Upload) secondsLeft(now time.Time) float64 {
	_, perByte := u.speed.secondsPerByte(now)
	return u.speed.silence(now).Seconds() + perByte*float64(u.missing)
}

// lagsBehind reports whether u is much slower, or ends much later, than an upload that takes
// perByte seconds for each of its missing bytes.
func (u *Upload) lagsBehind(now time.Time, perByte float64, missing int) bool {
	// One short pause says little about an upload that is being read.
	judged := u.queued || u.speed.total.waited+u.speed.silence(now) > Grace
	left := u.secondsLeft(now)
	if !judged || left <= Grace.Seconds() {
		return false
	}
	return left > muchSlower*perByte*float64(min(missing, u.missing))
}

// Ask requests memory for u, which has filled what it has. It grants a piece of the given size, or
// all that is missing, or nothing. In the last case, the caller must ask again after an End, and
// also as time passes. If evict is not nil, the caller must end that upload, which may be u.
//
// urgent treats u as the fastest upload, whatever its speed was so far.
func (q *Queue) Ask(now time.Time, u *Upload, piece int, urgent bool) (granted int, evict *Upload) {
	perByte, _ := u.speed.secondsPerByte(now)
	if urgent {
		perByte = 0
	}
	waitsForNode := !urgent && q.completeBytesBefore(u) >= q.Limit/4
	u.queued = waitsForNode || !q.hasTurn(now, u, perByte)
	switch {
	case u.queued:
	case u.speed.total.waited < fastWithin && q.held+u.missing <= q.Limit/2:
		granted = u.missing
	case q.held+piece <= q.Limit:
		granted = piece
	case !q.isAboutToFree(now, u):
		evict = q.worst(now)
		evict.evicted = true
	}
	u.held += granted
	q.held += granted
	return granted, evict
}

// completeBytesBefore returns the size of the packets that began before u, have arrived, and are
// not handled yet. Younger ones do not count, or they could keep u waiting in turn.
func (q *Queue) completeBytesBefore(u *Upload) (sum int) {
	for _, older := range q.list[:slices.Index(q.list, u)] {
		if older.missing == 0 {
			sum += older.size
		}
	}
	return sum
}

// hasTurn reports whether u fits beside the uploads that are ahead of it.
func (q *Queue) hasTurn(now time.Time, u *Upload, perByte float64) bool {
	needed := u.size           // by u and those that are ahead
	besides := q.held - u.held // what the others hold
	older := true
	for _, other := range q.list {
		older = older && other != u
		// A complete packet waits for the node, and so would u.
		if other.missing == 0 || older && !other.lagsBehind(now, perByte, u.missing) {
			needed += other.size
			besides -= other.held
		}
		if needed > q.Limit/2 {
			return false
		}
	}
	// Rather let those that are ahead finish than evict one of the others. That applies only to the
	// others' usual half and a little more, or a flood of them would be judged one at a time.
	return needed == u.size || needed+min(besides, q.Limit*5/8) <= q.Limit
}

// isAboutToFree reports whether another upload will end soon, or at least before u would.
func (q *Queue) isAboutToFree(now time.Time, u *Upload) bool {
	secondsLeft := u.secondsLeft(now)
	return slices.ContainsFunc(q.list, func(other *Upload) bool {
		return other.evicted || other.missing == 0 || !other.queued && other.secondsLeft(now) < secondsLeft
	})
}

// worst returns the upload to evict, among those that hold memory.
func (q *Queue) worst(now time.Time) (worst *Upload) {
	for _, u := range q.list {
		if u.held > 0 && (worst == nil || u.isWorse(now, worst)) {
			worst = u
		}
	}
	return worst
}

func (u *Upload) isWorse(now time.Time, other *Upload) bool {
	silence, otherSilence := u.speed.silence(now), other.speed.silence(now)
	if max(silence, otherSilence) >= silentAfter {
		return silence > otherSilence
	}
	return u.secondsLeft(now) >= other.secondsLeft(now)
}
