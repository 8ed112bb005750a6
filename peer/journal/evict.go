package journal

import (
	"math"
	"slices"
	"time"
)

// A full log evicts the chunk whose newest message is the oldest, so that old messages which come late do not push out new ones.
// By that rule alone they would leave before any reader got them. So a chunk that a reader is waiting for counts as published
// when it came:
//
//   - one at the end of the log, until the cursors have passed it;
//   - one of history, if a reader waited for its publisher, and the history came into a log that was in use. Readers get history
//     only when all of it is there, so it takes up to three quarters of the log. What is older than that has no room.
//
// A catch-up brings old messages between the new ones. In one chunk they would count as new, and outlast all in between. So the
// two kinds take turns in chunks of their own.

const (
	// backfillPause is how long no history must come before the next begins a new backfill.
	backfillPause = 2 * time.Second
	// longestTurn is longer than a turn of the peer.
	longestTurn = time.Second
	// spareShare of the log is never given to the history that readers wait for. A log with less than that is not in use yet.
	spareShare = 4
	// delayedAfter is the age from which a message that comes belongs to a catch-up.
	delayedAfter = time.Second
	// limitNoRoom is the name under which Limits counts history that was evicted as it came.
	limitNoRoom = "no-room"
)

// demand is what the log knows of the messages that its readers have yet to get, and chooses by that which chunk leaves. Cursors
// report to it. It holds none of them, so a reader that is dropped needs no call.
type demand struct {
	slowest    Place         // the place of the slowest cursor that has looked since the log last grew
	looked     bool          // some cursor has looked since the log last grew
	unreadFrom Place         // the place of the slowest cursor before the log last grew; behind all messages if there was none
	unreadAt   time.Duration // when a cursor last set unreadFrom

	backfillBegan time.Duration // when the first message of the latest backfill came
	backfillLast  time.Duration // when the last message of the latest backfill came
	backfillRoom  int           // how many more bytes of the latest backfill may be protected for readers
	noRoom        uint64        // how many messages of history were evicted as they came

	settles int // how often history has settled (Log.Settle), by which readers know when to look again
	slack   int // how many more settles a reader's wait outlasts: 1 with files, where history is asked for before the next read
}

// awaited is what readers wait for of one origin's history. The zero value is nothing.
type awaited struct {
	above uint64        // readers expect no message up to this one
	since time.Duration // readers expect no message that was published before this
	round int           // one more than demand.settles, when a reader last waited
}

var endOfAll = Place{math.MaxUint32, 0}

// look notes that a cursor has yet to pass a place.
func (d *demand) look(at Place) {
	if !d.looked || at.Before(d.slowest) {
		d.slowest = at
	}
	d.looked = true
}

// grow notes that a message comes. Cursors look after each turn of the peer, so one that has not is gone.
func (d *demand) grow(now time.Duration) {
	switch {
	case d.looked:
		d.unreadFrom = d.slowest
		d.unreadAt = now
	case now-d.unreadAt > longestTurn:
		d.unreadFrom = endOfAll
	}
	d.looked = false
}

// noteBackfill notes that a message of history is about to be added to a log with a limit.
func (d *demand) noteBackfill(mem *memory, limit int, now time.Duration) {
	if mem.prepended == 0 || now-d.backfillLast > backfillPause {
		d.backfillBegan = now
		d.backfillRoom = 0
		if spare := limit / spareShare; mem.bytes > spare {
			d.backfillRoom = limit - spare
		}
	}
	d.backfillLast = now
}

// await notes that a reader waits for the history of an origin above a number, as far as it was published since a time.
func (d *demand) await(o *Origin, above uint64, since time.Duration) {
	wants := awaited{above: above, since: since, round: d.settles + 1}
	if o.awaited.round == wants.round {
		wants.above = min(wants.above, o.awaited.above)
		wants.since = min(wants.since, o.awaited.since)
	}
	o.awaited = wants
}

// protect has a chunk of history count as new, if readers wait for the message that is about to be added to it.
func (d *demand) protect(c *Chunk, o *Origin, e *Entry, size int) {
	if d.isAwaited(o, e.Seq, e.Published) && d.backfillRoom >= size {
		d.backfillRoom -= size
		c.protectedAt = d.backfillBegan // the same for all its chunks, so that the oldest leaves first
	}
}

// isAwaited reports whether a reader waits for a message of history. Readers say so again after each Settle.
func (d *demand) isAwaited(o *Origin, seq uint64, published time.Duration) bool {
	a := o.awaited
	return a.round > 0 && a.round >= d.settles-d.slack && seq > a.above && published >= a.since
}

// age is the time by which a chunk is evicted.
func (d *demand) age(c *Chunk) time.Duration {
	if _, end := c.bounds(); c.number >= middle && d.unreadFrom.Before(end) {
		return max(c.newest, c.opened)
	}
	return max(c.newest, c.protectedAt)
}

// oldest is the index of the chunk to evict. It is never the last: its messages are on their way.
func (d *demand) oldest(chunks []*Chunk) (pick int) {
	oldest := d.age(chunks[0])
	for i, c := range chunks[:len(chunks)-1] {
		if age := d.age(c); age < oldest {
			pick = i
			oldest = age
		}
	}
	return pick
}

// countNoRoom counts the messages of a chunk that is about to be evicted, if they are history that is still coming.
func (d *demand) countNoRoom(mem *memory, c *Chunk, now time.Duration) {
	if c.number < middle && now-d.backfillLast <= backfillPause && (c.number == mem.front || c.opened >= d.backfillBegan) {
		d.noRoom += uint64(len(c.entries))
	}
}

// endsAtChange ends c if the next message is of the other kind, and reports whether it did. A chunk with less than its share of
// a full one goes on, so that their number stays bounded.
func (c *Chunk) endsAtChange(delayed bool, limit int) bool {
	full := min(chunkMax, limit/chunkShare)
	if c.timely != delayed || len(c.buf) < full/chunkShare {
		return false
	}
	c.buf = slices.Clone(c.buf) // the rest of its memory would stay unused, and count toward no limit
	c.entries = slices.Clone(c.entries)
	return true
}
