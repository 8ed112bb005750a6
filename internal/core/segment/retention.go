package segment

import (
	"errors"
	"io/fs"
	"math"
	"slices"
	"time"
)

const (
	// settleTime is a grace period after startup, during which the saver keeps at least as much data as it found on disk. If a
	// wrong clock or a mistyped limit would delete data, the operator has this long to stop the peer.
	settleTime = time.Minute
	// deleteRetry is the delay before a failed deletion is retried.
	deleteRetry = time.Minute
)

// retention is the state with which a Saver decides on deletions. The saver deletes only the oldest segments, in two steps.
// First it "retires" a segment: it removes the segment from the marker, the file that lists the required segments. Once the new
// marker is synced, it deletes the segment's file.
type retention struct {
	started          time.Time // the time of the first Step, not of opening, because a restore may take long
	stepped          bool      // Step has been called
	weightFound      int64     // the total weight of the segments at startup
	settleTimePassed bool      // settleTime has passed since started
	settledAt        uint64    // Saver.added at the moment when settleTime had passed

	retired   []Segment // the segments that are waiting to be deleted, oldest first
	busyAt    time.Time // when a segment was last retired, or a caller last waited for a sync
	notBefore time.Time // the earliest time at which to retry a failed deletion

	copiesPending bool // copies of the first segment's messages are waiting to be synced

	endless           bool   // there is no retention limit; segments stay until Supersede is called
	supersededBelow   uint64 // the segments with lower numbers are superseded
	keepsUntilRelease bool   // a segment with a kept value is deleted only after Release has been called for it
	released          uint64 // the highest segment number passed to Release
}

func (t *retention) observe(now time.Time, added uint64) {
	if !t.stepped {
		t.stepped = true
		t.started = now
	}
	if !t.settleTimePassed && now.Sub(t.started) >= settleTime {
		t.settleTimePassed = true
		t.settledAt = added
	}
}

// settled reports whether the peer has run for settleTime, and has synced all records that were added in that time.
func (s *Saver) settled() bool {
	return s.retention.settleTimePassed && s.saved >= s.retention.settledAt
}

// retireOld moves the oldest segments to the list of those waiting to be deleted, for as long as they are expired or exceed the
// size limit. It then updates the marker file.
func (s *Saver) retireOld(now time.Time) {
	before := len(s.retention.retired)
	for s.firstIsDue(now) {
		if s.hasNote() {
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

// deleteRetired deletes the files in s.retention.retired, once a marker file that no longer lists them is synced. Usually the
// first sync of the next segment also syncs the marker. The saver syncs the marker separately only after it has been idle for a
// while, so that the extra sync delays no acknowledgement.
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
		if t.awaitsRelease(&t.retired[i]) {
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
		if !t.awaitsRelease(&t.retired[i]) {
			return true
		}
	}
	return false
}

// deleteDeadline returns when deleteRetired will sync the marker file itself, in order to delete old segments. Until then it
// waits for a regular sync to do that. deleteDeadline returns zero if there is nothing to delete.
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

// hasNote reports whether the first segment has the only synced copy of the newest note record, which stores the peer's state
// other than messages.
func (s *Saver) hasNote() bool { return s.note != nil && s.segments[0].id.number == s.noteIn }

// inUse reports whether the first segment must stay regardless of its age. It must while it is still being written.
//
// It also must in two cases if it has the only synced copy of the newest note record. Either the copy in the next segment is
// not synced yet. Or the segment has no messages, so that replacing it would free nothing.
func (s *Saver) inUse() bool {
	if len(s.segments) == 1 && s.writing && (len(s.pending) > 0 || !s.syncedOnce) {
		return true
	}
	busy := s.rollDue || len(s.pending) > 0 || s.writing && !s.syncedOnce
	return s.hasNote() && (busy || s.segments[0].newest.IsZero())
}

// expiry returns when the first segment may be deleted because of its age.
//
// If a segment seemed older than clockJump at startup, the wall clock may be wrong, so its age is not trusted. It expires
// together with the first segment that has a plausible age. If there is none, it expires one retention time after startup.
func (s *Saver) expiry() time.Time {
	for i := range s.segments {
		last := later(later(s.segments[i].opened, s.segments[i].newest), s.segments[i].heldUntil)
		if s.retention.started.Sub(last) <= clockJump {
			return last.Add(s.cfg.Retain)
		}
	}
	return s.retention.started.Add(s.cfg.Retain)
}

// Weight returns how many bytes all segments count toward the size limit, except those that are scheduled for deletion.
func (s *Saver) Weight() (sum int64) {
	for i := range s.segments {
		sum += max(s.segments[i].weight, s.leastWeight())
	}
	return sum
}

// retireDeadline returns when retireOld must next run even if no sync happens. The zero time means never.
func (s *Saver) retireDeadline() time.Time {
	switch {
	case len(s.segments) == 0 || s.retention.endless:
		return time.Time{}
	case !s.retention.settleTimePassed:
		return s.retention.started.Add(settleTime)
	case !s.settled() || s.inUse():
		return time.Time{}
	}
	return s.expiry()
}
