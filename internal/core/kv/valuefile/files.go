package valuefile

import (
	"math/rand/v2"
	"time"

	"hearsay/internal/core/planted"
	"hearsay/internal/core/segment"
)

// Folder is the name of the files' folder within a data folder.
const Folder = "values"

// Files saves batches to the value files, and then allows the log's segments to be deleted.
type Files struct {
	saver   *segment.Saver
	log     *segment.Saver
	damaged bool // damage was found at startup, and the table has not been rewritten since
	lost    bool // a file was deleted while the peer ran, and the table has not been rewritten since

	rewriteIn uint64 // the first segment of the last rewrite of the whole table
	rewriting bool   // the last rewrite is not synced yet
	ended     bool   // the last batch ended a pass, and that pass is not synced yet
	releases  uint64 // Batch.releases of the last batch
}

// Open opens the value files, and calls restore for each saved record. The note record with the floor comes last. Open also
// makes the log's saver keep each segment until the segment's values are saved.
func Open(disk segment.Disk, log *segment.Saver, now time.Time, rng *rand.Rand, restore func(*segment.Record)) (*Files, error) {
	saver, err := segment.OpenSeries(disk, now, rng, restore)
	if err != nil {
		return nil, err
	}
	log.PinValues()
	found := saver.Found()
	bytes, missing := found.Damage()
	return &Files{saver: saver, log: log, damaged: bytes > 0 || missing > 0}, nil
}

// Found describes the files that Open found.
func (f *Files) Found() segment.Found { return f.saver.Found() }

// Status returns a copy of the saver's counters.
func (f *Files) Status() segment.SaverStatus { return f.saver.Status() }

// Demand returns what the Feeder needs to know to build the next batch.
func (f *Files) Demand() Demand {
	return Demand{Pinned: f.log.Pinned(), Weight: f.saver.Weight(), Damaged: f.damaged, Lost: f.lost}
}

// Takes reports whether Add may be called. It is false while the saver's buffer is full. It is also false after a batch for
// which Batch.Last is true, until that batch is synced to disk.
func (f *Files) Takes() bool { return !f.ended && !f.saver.Full() }

// Add queues a batch for writing. The caller must then call Step.
func (f *Files) Add(b *Batch) {
	if b.rewrites {
		f.rewriteIn = f.saver.BeginNext()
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

// Step writes the queued records. It also syncs them if Batch.Last was true for the latest batch. wall is the machine's wall
// clock time. Step returns an error if it cannot save everything. The caller must then call it again at the time that Deadline
// returns.
func (f *Files) Step(now, wall time.Time) error {
	f.saver.FollowClock(now, wall)
	err := f.saver.Step(now, f.ended)
	if !f.ended || f.saver.Saved() < f.saver.Added() {
		return err
	}
	f.ended = false
	f.lost = f.saver.Lost(f.rewriteIn)
	if f.lost {
		return err
	}
	f.log.Release(f.releases)
	if !f.rewriting {
		return err
	}
	f.rewriting = false
	f.saver.Supersede(f.rewriteIn)
	return f.saver.Step(now, false)
}

// Audit returns an error if a file that contains current values was deleted or truncated.
func (f *Files) Audit() error { return f.saver.Audit(f.rewriteIn) }

// Deadline is when Step must be called next. The zero time means never.
func (f *Files) Deadline() time.Time { return f.saver.Deadline() }

// Stop records the length of the newest file, so that the next run can detect whether the file was truncated.
func (f *Files) Stop() { f.saver.Stop() }

// Recover calls restore for the values in the log segments that were not read at startup. It does so only if the value files
// are damaged or missing.
func (f *Files) Recover(restore func(*segment.Record)) {
	if f.damaged || len(f.Found().Segments) == 0 {
		f.log.RestoreValues(restore)
	}
}
