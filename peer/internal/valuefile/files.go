package valuefile

import (
	"math/rand/v2"
	"time"

	"hearsay/internal/segment"
	"hearsay/peer/planted"
)

// Folder is the name of the files' folder within a data folder.
const Folder = "values"

// Files saves batches, and releases the segments of the log.
type Files struct {
	saver   *segment.Saver
	log     *segment.Saver
	damaged bool // the start found damage, and the table has not been written again
	lost    bool // a file has been deleted since the start, and likewise

	rewriteIn uint64 // the first segment of the last pass through the whole table
	rewriting bool   // that pass is not synced yet
	ended     bool   // the last batch has ended a pass, which is not synced yet
	releases  uint64 // of that batch
}

// Open hands restore the saved records, and the note last. It has the saver of the log hold its values back.
func Open(disk segment.Disk, log *segment.Saver, now time.Time, rng *rand.Rand, restore func(*segment.Record)) (*Files, error) {
	saver, err := segment.OpenSeries(disk, now, rng, restore)
	if err != nil {
		return nil, err
	}
	segment.HoldValues(log)
	found := saver.Found()
	bytes, missing := found.Damage()
	return &Files{saver: saver, log: log, damaged: bytes > 0 || missing > 0}, nil
}

// Found tells what Open met.
func (f *Files) Found() segment.Found { return f.saver.Found() }

// Status returns a copy of the saver's counters.
func (f *Files) Status() segment.SaverStatus { return f.saver.Status() }

// Demand is what the Feeder must know.
func (f *Files) Demand() Demand {
	return Demand{Held: segment.Held(f.log), Weight: segment.Weight(f.saver), Damaged: f.damaged, Lost: f.lost}
}

// Takes reports whether Add may be called: the last pass is synced, or is still under way.
func (f *Files) Takes() bool { return !f.ended && !f.saver.Full() }

// Add takes a batch. Step follows.
func (f *Files) Add(b *Batch) {
	if b.rewrites {
		f.rewriteIn = segment.BeginNext(f.saver)
		f.rewriting = true
		f.lost = false
		f.damaged = false
	}
	if !planted.On(planted.DeleteUnsavedValues) {
		f.saver.Add(b.records)
	}
	f.ended = b.last
	f.releases = b.releases
}

// Step writes, and syncs at the end of a pass. Wall is what the machine's clock shows. The error says why not all can be saved; the
// files try again at their Deadline.
func (f *Files) Step(now, wall time.Time) error {
	f.saver.FollowClock(now, wall)
	err := f.saver.Step(now, f.ended)
	if !f.ended || f.saver.Saved() < f.saver.Added() {
		return err
	}
	f.ended = false
	f.lost = segment.Lost(f.saver, f.rewriteIn)
	if f.lost {
		return err
	}
	segment.Release(f.log, f.releases)
	if !f.rewriting {
		return err
	}
	f.rewriting = false
	segment.Supersede(f.saver, f.rewriteIn)
	return f.saver.Step(now, false)
}

// Audit reports an error if a file that has present values was deleted or truncated.
func (f *Files) Audit() error { return segment.Audit(f.saver, f.rewriteIn) }

// Deadline is when Step must be called next. The zero time means never.
func (f *Files) Deadline() time.Time { return f.saver.Deadline() }

// Stop notes how long the newest file is, so that the next run can tell if it was cut short.
func (f *Files) Stop() { f.saver.Stop() }

// Recover hands restore the values in those segments of the log that its start has not read, if the files may lack them.
func (f *Files) Recover(restore func(*segment.Record)) {
	if f.damaged || len(f.Found().Segments) == 0 {
		segment.RestoreValues(f.log, restore)
	}
}
