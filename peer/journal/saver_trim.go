package journal

import (
	"errors"
	"io/fs"
	"math"
	"slices"
	"time"
)

const (
	// settleTime is how long a peer runs before it keeps less than it found. After a long outage the only copy of a kept value
	// may be in an expired segment, and the core needs time to publish it again.
	settleTime = time.Minute
	// deleteRetry is how soon a deletion that failed is tried again.
	deleteRetry = time.Minute
)

// trimming is what a Saver knows to decide on deletions. It deletes only the first segments, and in two steps: it retires
// them, which takes them out of the marker, and deletes them when that is synced.
type trimming struct {
	started     time.Time // of the first step, since a restore may take long
	stepped     bool
	weightFound int64
	settling    bool   // settleTime is over,
	settledAt   uint64 // and so many records had been added by then

	retired   []Segment // the oldest first
	busyAt    time.Time // when a segment was last retired, or a caller waited for a sync
	notBefore time.Time // after a deletion has failed
}

func (t *trimming) observe(now time.Time, added uint64) {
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
func (s *Saver) settled() bool { return s.trim.settling && s.saved >= s.trim.settledAt }

// retireOld retires the segments that the log would not keep.
func (s *Saver) retireOld(now time.Time) {
	before := len(s.trim.retired)
	for s.firstIsDue(now) {
		if s.holdsNote() {
			s.renew = true
			break
		}
		s.trim.retired = append(s.trim.retired, s.segments[0])
		s.segments = slices.Delete(s.segments, 0, 1)
		s.writing = s.writing && len(s.segments) > 0
	}
	if len(s.trim.retired) > before {
		s.trim.busyAt = now
		s.marking.oldest = max(s.marking.oldest, s.firstNumber())
		s.writeMarker()
	}
}

func (s *Saver) firstIsDue(now time.Time) bool {
	if len(s.segments) == 0 || s.inUse() {
		return false
	}
	return s.settled() && !now.Before(s.expiry()) || s.overBudget()
}

// deleteRetired deletes what no marker names any more. The first sync of the next segment sees to that. Only a saver that has
// been quiet for a while syncs the marker itself, so that no acknowledgement pays for it.
func (s *Saver) deleteRetired(now time.Time) {
	t := &s.trim
	if len(t.retired) == 0 || now.Before(t.notBefore) {
		return
	}
	var err error
	limit := s.marking.oldestSynced
	if !now.Before(s.deleteDeadline()) {
		err = s.syncMarker()
		limit = math.MaxUint64
	}
	for err == nil && len(t.retired) > 0 && t.retired[0].id.number < limit {
		err = s.remove(t.retired[0].Name)
		if err == nil {
			t.retired = slices.Delete(t.retired, 0, 1)
			s.status.DeleteErr = nil
		}
	}
	if err != nil {
		s.status.DeleteErr = err
		s.status.Errors++
		t.notBefore = now.Add(deleteRetry)
	}
}

// deleteDeadline is when the retired segments wait no longer for the next segment.
func (s *Saver) deleteDeadline() time.Time {
	if len(s.trim.retired) == 0 {
		return time.Time{}
	}
	return later(s.trim.busyAt.Add(syncInterval), s.trim.notBefore)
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
	if len(s.segments) == 1 && s.writing && (len(s.pending) > 0 || !s.proven) {
		return true
	}
	busy := s.renew || len(s.pending) > 0 || s.writing && !s.proven
	return s.holdsNote() && (busy || s.segments[0].newest.IsZero())
}

// expiry is when the first segment may be deleted for its age. If it seemed ancient at the start, the clock may be wrong. Then
// it stays until that clock has been in use for the whole retention, which leaves time to set it.
func (s *Saver) expiry() time.Time {
	for i := range s.segments {
		last := later(s.segments[i].opened, s.segments[i].newest)
		if s.trim.started.Sub(last) <= clockJump {
			return last.Add(s.cfg.Retain)
		}
	}
	return s.trim.started.Add(s.cfg.Retain)
}

// overBudget reports whether synced segments with newer messages than the first one's fill the budget. Old messages that came
// late do not push out new ones, as in the log, until they fill the budget a second time.
func (s *Saver) overBudget() bool {
	budget := int64(s.cfg.RetainBytes)
	// A full disk may never let the peer settle, and then a lower budget is the remedy.
	if stuck := s.trim.settling && s.status.Err != nil; !stuck && !s.settled() {
		budget = max(budget, s.trim.weightFound)
	}
	var newer, all int64
	for i := 1; i < len(s.segments); i++ {
		segment := &s.segments[i]
		if i == len(s.segments)-1 && s.writing && s.written > 0 {
			break
		}
		weight := max(segment.weight, blockSize)
		all += weight
		if !segment.newest.Before(s.segments[0].newest) {
			newer += weight
		}
	}
	return newer >= budget || all >= 2*budget
}

// weight is what all segments count toward the budget.
func (s *Saver) weight() (sum int64) {
	for i := range s.segments {
		sum += max(s.segments[i].weight, blockSize)
	}
	return sum
}

// retireDeadline is when retireOld has something to do that no sync sets off.
func (s *Saver) retireDeadline() time.Time {
	switch {
	case len(s.segments) == 0:
		return time.Time{}
	case !s.trim.settling:
		return s.trim.started.Add(settleTime)
	case !s.settled() || s.inUse():
		return time.Time{}
	}
	return s.expiry()
}
