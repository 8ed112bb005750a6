package segment

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"slices"
	"time"
)

// The folder keeps the most recently published messages that fit the budget, which is its size limit. Messages are saved in any
// order, because backfill arrives newest first and is mixed with live messages. But only the first segment may be deleted,
// because a gap in the segment numbers would look like damage.
//
//   - The first segment is outdated when the budget is filled by messages that are newer than all of its own.
//   - Until then, older messages accumulate in later segments. When the folder is crowded (see crowdedAt), the saver copies the
//     messages of the first segment that are not outdated to the open segment. Once the copies are synced, it may delete the
//     first segment.
//   - Notes, damaged bytes and the unused part of a small file's disk block do not make a message outdated. They only count
//     toward crowding, and are not copied.

const (
	// crowdedAt is the threshold for compaction: the saver compacts when the folder has this many times its size limit. A new
	// peer first fills the limit with backfill, and then once more with the live messages that replace it. Both just fit, so
	// such a peer copies almost nothing.
	crowdedAt = 2
	// quantiles is the number of buckets in a segment's histogram of publication times. Each bucket covers the same number of
	// bytes, and stores the time of its oldest message. So a query for the bytes that are newer than some time is too low by at
	// most one bucket per segment.
	quantiles = 16
)

// dated is the total size in bytes (weight) of a group of messages, and the publication time of the oldest of them.
type dated struct {
	at     int64 // Unix nanoseconds, by the running peer's clock
	weight int64
}

// ages is a histogram of the publication times in a closed segment, newest first. Unused elements have zero weight.
type ages [quantiles]dated

func (a *ages) oldest() (at int64) {
	for _, part := range a {
		if part.weight > 0 {
			at = part.at
		}
	}
	return at
}

// ageTally collects the publication times of one segment's messages, to compute Segment.ages.
type ageTally struct {
	messages []dated
	synced   int // how many elements of messages are synced to disk
}

func (t *ageTally) add(at, weight int64) {
	if last := len(t.messages) - 1; last >= t.synced && t.messages[last].at == at {
		t.messages[last].weight += weight
		return
	}
	t.messages = append(t.messages, dated{at, weight})
}

func (t *ageTally) markSynced() { t.synced = len(t.messages) }

// finish sets segment.ages from the synced messages, and resets t.
func (t *ageTally) finish(segment *Segment) {
	messages := t.messages[:t.synced]
	var total int64
	for _, m := range messages {
		total += m.weight
	}
	slices.SortFunc(messages, newestFirst)
	parts := &segment.ages
	part := 0
	for _, m := range messages {
		if parts[part].weight*quantiles >= total {
			part++
		}
		parts[part].at = m.at
		parts[part].weight += m.weight
	}
	*t = ageTally{messages: t.messages[:0]}
}

func newestFirst(a, b dated) int { return cmp.Compare(b.at, a.at) }

// budget returns how many bytes the folder may keep now. Normally that is s.limit. Shortly after startup (see settled), it is
// at least the size that was found on disk, so that a mistyped limit does not delete data immediately.
func (s *Saver) budget() int64 {
	if s.settled() || s.stuck() {
		return s.limit
	}
	return max(s.limit, s.retention.weightFound)
}

// stuck reports whether the grace period after startup (settleTime) is over, but a disk error keeps that period's records from
// being synced. The disk may be full, so the saver must then enforce s.limit anyway to free space.
func (s *Saver) stuck() bool {
	return s.retention.settleTimePassed && !s.settled() && s.status.Err != nil
}

// firstIsOutdated reports whether the size limit allows no room for the first segment. That is so if the other segments reach
// the limit with only those messages that are at least as new as all of the first segment's.
//
// A hold protects a message, and must not make it evict others. For example, a backlog from 9:00 arrives after a downtime, and
// is dated 17:00. It is still older than an unread message from 10:00. So the other segments count without their holds.
func (s *Saver) firstIsOutdated() bool {
	newest := int64(math.MinInt64)
	if at := s.segments[0].newest; !at.IsZero() {
		newest = at.UnixNano()
	}
	var newer int64
	for i := 1; i < len(s.segments); i++ {
		held := int64(s.segments[i].savedHeld())
		for _, part := range &s.segments[i].ages {
			if part.at-held >= newest {
				newer += part.weight
			}
		}
	}
	return newer >= s.budget()
}

// savedHeld returns the most by which a time in s.ages is later than the estimated publication of its message.
func (s *Segment) savedHeld() time.Duration {
	if s.extent == nil {
		return 0
	}
	return s.extent.savedHeld
}

// byAge returns the histogram buckets of all segments in s.segments[from:], newest first.
func (s *Saver) byAge(from int) (parts []dated) {
	for i := from; i < len(s.segments); i++ {
		parts = append(parts, s.segments[i].ages[:]...)
	}
	slices.SortFunc(parts, newestFirst)
	return parts
}

// filledAt adds up the sizes in parts, which must be sorted newest first, and returns the time at which the sum reaches room
// bytes. It returns math.MinInt64 if the total is less than room.
func filledAt(parts []dated, room int64) int64 {
	for _, part := range parts {
		room -= part.weight
		if room <= 0 {
			return part.at
		}
	}
	return math.MinInt64
}

// crowded reports whether the folder needs compaction: the closed segments after the first one contain at least crowdedAt times
// the size limit.
func (s *Saver) crowded() bool {
	closed := len(s.segments)
	if s.writing {
		closed--
	}
	var sum int64
	for i := 1; i < closed; i++ {
		sum += max(s.segments[i].weight, s.leastWeight())
	}
	return sum >= crowdedAt*s.budget()
}

// firstIsCopied reports whether compaction has copied the needed messages out of the first segment, so that the segment may be
// deleted. Normally the copies must be synced first. If the disk is failing (see stuck), they need not be, because a full disk
// has no room for them until the segment is deleted.
func (s *Saver) firstIsCopied() bool {
	return s.segments[0].copied && (!s.retention.copiesPending || s.stuck())
}

// copyFirst compacts the first segment if the folder has grown too large (see crowded), and reports whether it did. It appends
// to s.pending the segment's messages that are new enough to be retained under the size limit. The copies are not counted in
// s.added.
func (s *Saver) copyFirst(now time.Time) bool {
	t := &s.retention
	if t.endless || !s.crowded() || s.segments[0].copied || now.Before(t.notBefore) {
		return false
	}
	first := &s.segments[0]
	copies, err := s.readSince(*first, filledAt(s.byAge(1), s.budget()))
	if err != nil {
		s.deleteFailed(now, fmt.Errorf("read %s to keep its newest messages: %w", first.Name, err))
		return false
	}
	s.pending = append(s.pending, copies...)
	first.copied = true
	t.copiesPending = len(copies) > 0
	return true
}

// readSince returns the messages of a segment that were published later than after. It encodes them as new records, with
// checksums, ready to be appended to s.pending.
func (s *Saver) readSince(segment Segment, after int64) (records []byte, err error) {
	segment.Err = nil
	scanner := scanner{disk: s.disk}
	var decoder decoder
	var encoder Encoder
	var r Record
	scanner.begin(&segment, segment.Size)
	for e := scanner.record(); e != nil; e = scanner.record() {
		// A wrong clock may have dated a message in the future. Startup has capped such timestamps at segment.newest, so apply
		// the same cap to the copy.
		at := min(e.nanos()+int64(segment.step-s.skew), segment.newest.UnixNano())
		if e.kind() != kindMessage || segment.newest.IsZero() || at <= after || !decoder.message(e, time.Unix(0, at), &r) {
			continue
		}
		// Startup moves the timestamps of unacknowledged messages forward by the downtime, but only in the segments of earlier
		// runs. The copy goes into a segment of this run, so store the moved timestamp in it.
		if segment.extent != nil {
			segment.extent.dating.holdRecord(&r)
		}
		r.Unshared = time.Time{}
		start := len(records)
		records = encoder.Append(records, &r)
		encoded(records[start:]).seal(s.skew)
	}
	if errors.Is(segment.Err, fs.ErrNotExist) {
		return records, nil
	}
	return records, segment.Err
}
