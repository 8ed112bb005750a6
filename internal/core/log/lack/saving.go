package lack

import "time"

// Saving tracks how much of a log has been synced to disk. It counts the messages that were added to the log since the peer
// started, in the order in which they were added.
type Saving struct {
	Entered uint64 // how many messages were added to the log
	Wanted  uint64 // the highest count that a caller of Has needs synced
	Synced  uint64 // how many messages the last requested sync covered

	Audit Audit
}

// Has reports whether the first count messages are synced. If they are not, it requests a sync by raising s.Wanted.
func (s *Saving) Has(count uint64) bool {
	s.Wanted = max(s.Wanted, count)
	return s.Synced >= count
}

// Audit tracks the check that a data folder still has all files that its peer has written. The check is needed because a sync
// says nothing about earlier files.
//
// A wait, such as that for a handover, is identified by its start time plus one. The zero value therefore means that no wait has
// requested a check.
type Audit struct {
	Wanted time.Duration // the latest wait that has requested a check
	Passed time.Duration // the latest wait for which a check found all files
	Err    error         // the error of the last check; nil if it passed
}

// Intact reports whether a check has found all files for the wait that started at began. If not, it requests a check by raising
// a.Wanted.
func (a *Audit) Intact(began time.Duration) bool {
	a.Wanted = max(a.Wanted, began+1)
	return a.Passed > began && a.Err == nil
}

// Due reports whether a check has been requested and has not yet passed.
func (a *Audit) Due() bool { return a.Wanted > a.Passed }

// Note records the result of a check. wanted is the value that a.Wanted had when the check began.
func (a *Audit) Note(wanted time.Duration, err error) {
	a.Err = err
	if err == nil {
		a.Passed = wanted
	}
}
