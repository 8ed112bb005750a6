package lack

import "time"

// Saving is how far a log is on its disk. It counts the messages that have entered the log since the start, in that order.
type Saving struct {
	Entered uint64 // how many there are
	Wanted  uint64 // for how many a wait needs a sync
	Synced  uint64 // how many the disk had been given at the last sync that was wanted

	Audit Audit
}

// Has reports whether so many messages are synced. Otherwise the disk is asked for that.
func (s *Saving) Has(count uint64) bool {
	s.Wanted = max(s.Wanted, count)
	return s.Synced >= count
}

// Audit is the check that a data folder still has the files that its peer has written. A sync says nothing about earlier files.
// Its times are those of the waits that it serves, plus one, so that the zero value has served none.
type Audit struct {
	Wanted time.Duration // the latest wait that has asked
	Passed time.Duration // the latest wait for which a check has found all files
	Err    error         // why the last check has failed; nil if it has not
}

// Intact reports whether a check has found all files for the wait that began at a time. Otherwise the disk is asked for one.
func (a *Audit) Intact(began time.Duration) bool {
	a.Wanted = max(a.Wanted, began+1)
	return a.Passed > began && a.Err == nil
}

// Due reports whether a wait needs a check.
func (a *Audit) Due() bool { return a.Wanted > a.Passed }

// Note takes the result of a check that began when Wanted had some value.
func (a *Audit) Note(wanted time.Duration, err error) {
	a.Err = err
	if err == nil {
		a.Passed = wanted
	}
}
