package lack

// Saving is how far a log is on its disk. It counts the messages that have entered the log since the start, in that order.
type Saving struct {
	Entered uint64 // how many there are
	Wanted  uint64 // for how many a wait needs a sync
	Synced  uint64 // how many the disk had been given at the last sync that was wanted
}

// Has reports whether so many messages are synced. Otherwise the disk is asked for that.
func (s *Saving) Has(count uint64) bool {
	s.Wanted = max(s.Wanted, count)
	return s.Synced >= count
}
