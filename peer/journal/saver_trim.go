package journal

import (
	"errors"
	"io/fs"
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

// trimming is what a Saver knows to decide on deletions. It deletes only the first segment, so any other that is missing
// was deleted by somebody else.
type trimming struct {
	started     time.Time // of the first step, since a restore may take long
	stepped     bool
	weightFound int64
	settling    bool   // settleTime is over,
	settledAt   uint64 // and so many records had been added by then
	notBefore   time.Time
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

// deleteOld deletes the segments that the log would not keep.
func (s *Saver) deleteOld(now time.Time) {
	for len(s.segments) > 0 && !now.Before(s.trim.notBefore) {
		first := &s.segments[0]
		expired := s.settled() && !now.Before(s.expiry())
		if !expired && !s.overBudget() || s.inUse() {
			return
		}
		if s.holdsNote() {
			s.renew = true
			return
		}
		s.status.DeleteErr = s.remove(first)
		if s.status.DeleteErr != nil {
			s.status.Errors++
			s.trim.notBefore = now.Add(deleteRetry)
			return
		}
		s.segments = slices.Delete(s.segments, 0, 1)
		s.writing = s.writing && len(s.segments) > 0
	}
}

func (s *Saver) remove(segment *Segment) error {
	if err := s.disk.Remove(segment.Name); !errors.Is(err, fs.ErrNotExist) {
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

// trimDeadline is when deleteOld has something to do that no sync sets off.
func (s *Saver) trimDeadline() time.Time {
	switch {
	case len(s.segments) == 0:
		return time.Time{}
	case !s.trim.settling:
		return s.trim.started.Add(settleTime)
	case !s.settled() || s.inUse():
		return time.Time{}
	case s.overBudget():
		return s.trim.notBefore
	}
	return later(s.expiry(), s.trim.notBefore)
}
