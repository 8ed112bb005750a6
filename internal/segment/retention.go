package segment

import (
	"errors"
	"io/fs"
	"math"
	"slices"
	"time"
)

const (
	// settleTime is how long a peer runs before it keeps less than it found. That leaves time to correct a clock or a flag.
	settleTime = time.Minute
	// deleteRetry is how soon a deletion that failed is tried again.
	deleteRetry = time.Minute
)

// retention is what a Saver knows to decide on deletions. It deletes only the first segments, and in two steps: it retires
// them, which takes them out of the marker, and deletes them when that is synced.
type retention struct {
	started     time.Time // the time of the first step, since a restore may take long
	stepped     bool      // there has been a step
	weightFound int64     // what the segments counted toward the budget at the start
	settling    bool      // settleTime is over
	settledAt   uint64    // how many records had been added when settleTime was over

	retired   []Segment // segments that wait for their deletion, the oldest first
	busyAt    time.Time // when a segment was last retired, or a caller waited for a sync
	notBefore time.Time // when a deletion that failed is tried again

	copiesPending bool // copies of the first segment's messages are not synced yet

	endless         bool   // segments stay until they are superseded
	supersededBelow uint64 // the number of the first that is not
	holding         bool   // a retired segment with a value stays until it is released
	released        uint64 // the number of the last that is
}

func (t *retention) observe(now time.Time, added uint64) {
	if !t.stepped {
		t.stepped = true
		t.started = now
	}
	if !t.settling && now.Sub(t.started) >= settleTime {
		t.settling = true
		t.settledAt = added
	}
}

// settled reports whether the peer has run for settleTime, and has synced all that it took in that time.
func (s *Saver) settled() bool { return s.retention.settling && s.saved >= s.retention.settledAt }

// retireOld retires the segments that the log would not keep.
func (s *Saver) retireOld(now time.Time) {
	before := len(s.retention.retired)
	for s.firstIsDue(now) {
		if s.holdsNote() {
			s.rollDue = true
			break
		}
		if len(s.segments) == 1 {
			s.close()
		}
		s.retention.retired = append(s.retention.retired, s.segments[0])
		s.dropIndex(&s.segments[0])
		s.segments = slices.Delete(s.segments, 0, 1)
	}
	if len(s.retention.retired) > before {
		s.retention.busyAt = now
		s.marking.oldest = max(s.marking.oldest, s.firstNumber())
		s.writeMarker()
	}
}

func (s *Saver) firstIsDue(now time.Time) bool {
	if len(s.segments) == 0 || s.inUse() {
		return false
	}
	if s.retention.endless {
		return s.segments[0].id.number < s.retention.supersededBelow
	}
	return s.settled() && !now.Before(s.expiry()) || s.firstIsOutdated() || s.firstIsCopied()
}

// deleteRetired deletes what no marker names any more. The first sync of the next segment sees to that. Only a saver that has
// been quiet for a while syncs the marker itself, so that no acknowledgement pays for it.
func (s *Saver) deleteRetired(now time.Time) {
	t := &s.retention
	if !t.hasDeletable() || now.Before(t.notBefore) {
		return
	}
	var err error
	limit := s.marking.oldestSynced
	if !now.Before(s.deleteDeadline()) {
		err = s.syncMarker()
		limit = math.MaxUint64
	}
	for i := 0; err == nil && i < len(t.retired) && t.retired[i].id.number < limit; {
		if t.holds(&t.retired[i]) {
			i++
			continue
		}
		err = s.remove(t.retired[i].Name)
		if err == nil {
			t.retired = slices.Delete(t.retired, i, i+1)
			s.status.DeleteErr = nil
		}
	}
	if err != nil {
		s.deleteFailed(now, err)
	}
}

func (s *Saver) deleteFailed(now time.Time, err error) {
	s.status.DeleteErr = err
	s.status.Errors++
	s.retention.notBefore = now.Add(deleteRetry)
}

func (t *retention) hasDeletable() bool {
	for i := range t.retired {
		if !t.holds(&t.retired[i]) {
			return true
		}
	}
	return false
}

// deleteDeadline is when the retired segments wait no longer for the next segment.
func (s *Saver) deleteDeadline() time.Time {
	if !s.retention.hasDeletable() {
		return time.Time{}
	}
	return later(s.retention.busyAt.Add(syncInterval), s.retention.notBefore)
}

func (s *Saver) remove(name string) error {
	if err := s.disk.Remove(name); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// holdsNote reports whether the first segment has the only safe copy of the newest note.
func (s *Saver) holdsNote() bool { return s.note != nil && s.segments[0].id.number == s.noteIn }

// inUse reports whether the first segment stays however old it is: it is being written, its successor is, or it has nothing
// but the note.
func (s *Saver) inUse() bool {
	if len(s.segments) == 1 && s.writing && (len(s.pending) > 0 || !s.syncedOnce) {
		return true
	}
	busy := s.rollDue || len(s.pending) > 0 || s.writing && !s.syncedOnce
	return s.holdsNote() && (busy || s.segments[0].newest.IsZero())
}

// expiry is when the first segment may be deleted for its age. If it seemed ancient at the start, the clock may be wrong. Then
// it stays until that clock has been in use for the whole retention, which leaves time to set it.
func (s *Saver) expiry() time.Time {
	for i := range s.segments {
		last := later(later(s.segments[i].opened, s.segments[i].newest), s.segments[i].heldUntil)
		if s.retention.started.Sub(last) <= clockJump {
			return last.Add(s.cfg.Retain)
		}
	}
	return s.retention.started.Add(s.cfg.Retain)
}

// weight is what all segments count toward the budget.
func (s *Saver) weight() (sum int64) {
	for i := range s.segments {
		sum += max(s.segments[i].weight, s.leastWeight())
	}
	return sum
}

// retireDeadline is when retireOld has something to do that no sync sets off.
func (s *Saver) retireDeadline() time.Time {
	switch {
	case len(s.segments) == 0 || s.retention.endless:
		return time.Time{}
	case !s.retention.settling:
		return s.retention.started.Add(settleTime)
	case !s.settled() || s.inUse():
		return time.Time{}
	}
	return s.expiry()
}
