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

// Audit tracks the check that a data folder still has all files that its peer has written. A successful sync of the newest file
// does not prove that, because another process may have deleted the earlier files.
//
// Callers request the check while they wait for something, such as a neighbor's copy of all data. Each request is identified by
// the start time of that wait plus 1 ns, so that zero means no request.
type Audit struct {
	Wanted time.Duration // identifies the latest request for a check
	Passed time.Duration // identifies the latest request for which a check found all files
	Err    error         // the error of the last check; nil if it passed
}

// Intact reports whether a check that was requested at the time began, or later, has found all files. If not, it requests a
// check by raising a.Wanted.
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
