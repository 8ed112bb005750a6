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

// The folder keeps the newest messages that fit the budget, by the time of their publication. It gets them in any order: history
// comes newest first, between live messages. Yet only the first segment can be deleted, or the gap would look like damage.
//
//   - The first segment is outdated when messages that are newer than all of its own fill the budget.
//   - Until then older messages pile up behind it. When the folder is crowded, the saver copies those messages of the first segment
//     that are not outdated to the open one. Once they are synced, the first segment may go.
//   - Notes, damage and the rest of a small file's block outdate no message. They only crowd the folder, and copying leaves them out.

const (
	// crowdedAt is how many budgets make a folder crowded. A new peer's history and the messages that outdate it just fit, so it
	// copies next to nothing. Copying through a whole folder frees about half of it.
	crowdedAt = 2
	// quantiles is into how many parts of equal weight the messages of a segment are divided by their age. So at most one part
	// of each segment is taken for older than it is.
	quantiles = 16
)

// dated is the weight of messages that were published at a time, or later.
type dated struct {
	at     int64 // in the core's time, as nanoseconds since 1970
	weight int64
}

// ages is how old the messages of a closed segment are, the newest first. Unused parts have no weight.
type ages [quantiles]dated

func (a *ages) oldest() (at int64) {
	for _, part := range a {
		if part.weight > 0 {
			at = part.at
		}
	}
	return at
}

// ageTally gathers the ages of one segment.
type ageTally struct {
	messages []dated
	synced   int // how many of those are on the disk
}

func (t *ageTally) add(at, weight int64) {
	if last := len(t.messages) - 1; last >= t.synced && t.messages[last].at == at {
		t.messages[last].weight += weight
		return
	}
	t.messages = append(t.messages, dated{at, weight})
}

func (t *ageTally) markSynced() { t.synced = len(t.messages) }

// finish sets the ages of a segment from its synced messages, and begins anew.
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

// budget is how much the folder keeps now.
func (s *Saver) budget() int64 {
	if s.settled() || s.stuck() {
		return s.limit
	}
	return max(s.limit, s.retention.weightFound)
}

// stuck reports whether the disk has not let the peer settle. If it is full, a lower budget is the remedy.
func (s *Saver) stuck() bool { return s.retention.settling && !s.settled() && s.status.Err != nil }

// firstIsOutdated reports whether the other segments fill the budget with messages that are no older than the first one's.
func (s *Saver) firstIsOutdated() bool {
	newest := int64(math.MinInt64)
	if at := s.segments[0].newest; !at.IsZero() {
		newest = at.UnixNano()
	}
	var newer int64
	for i := 1; i < len(s.segments); i++ {
		for _, part := range &s.segments[i].ages {
			if part.at >= newest {
				newer += part.weight
			}
		}
	}
	return newer >= s.budget()
}

// byAge lists the weights of the segments from an index on, the newest first.
func (s *Saver) byAge(from int) (parts []dated) {
	for i := from; i < len(s.segments); i++ {
		parts = append(parts, s.segments[i].ages[:]...)
	}
	slices.SortFunc(parts, newestFirst)
	return parts
}

// filledAt is the time since which so many bytes were published.
func filledAt(parts []dated, room int64) int64 {
	for _, part := range parts {
		room -= part.weight
		if room <= 0 {
			return part.at
		}
	}
	return math.MinInt64
}

// crowded reports whether the closed segments behind the first one take crowdedAt budgets.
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

// firstIsCopied reports whether the first segment may go since what it must keep has been copied. A disk that is stuck needs the
// room before it can take the copies.
func (s *Saver) firstIsCopied() bool {
	return s.segments[0].copied && (!s.retention.copiesPending || s.stuck())
}

// copyFirst adds the messages of the first segment that are not outdated to pending, if the folder is crowded. It reports whether
// it has done so. The copies do not count as added.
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

// readSince returns the messages of a segment that were published after a time, sealed as records of this run.
func (s *Saver) readSince(segment Segment, after int64) (records []byte, err error) {
	segment.Err = nil
	scanner := scanner{disk: s.disk}
	var decoder decoder
	var encoder Encoder
	var r Record
	scanner.begin(&segment, segment.Size)
	for e := scanner.record(); e != nil; e = scanner.record() {
		// The restore has dated a message from the future back, and no later than newest.
		at := min(e.nanos()+int64(segment.step-s.skew), segment.newest.UnixNano())
		if e.kind() != kindMessage || segment.newest.IsZero() || at <= after || !decoder.message(e, time.Unix(0, at), &r) {
			continue
		}
		if segment.extent != nil { // the holds of earlier runs do not reach the copy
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
