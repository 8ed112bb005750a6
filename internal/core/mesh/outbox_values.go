package mesh

import (
	"math/rand/v2"
	"time"

	"hearsay/internal/core/kv/valuefile"
	"hearsay/internal/core/log/journal"
)

// ValueFiles are the files in a data folder that store retained values. They are used together with an [Outbox].
type ValueFiles struct{ files *valuefile.Files }

// OpenValueFiles opens the value files on disk, and adds their contents to saved. The log argument is the saver of the same
// data folder.
func OpenValueFiles(disk journal.Disk, log *journal.Saver, now time.Time, rng *rand.Rand, saved *journal.Saved) (*ValueFiles, error) {
	files, err := valuefile.Open(disk, log, now, rng, saved.AddValue)
	if err == nil {
		journal.RecoverValues(saved, files)
	}
	return &ValueFiles{files}, err
}

// Feed passes the values that are due for saving to the files. If stops is true, it passes all unsaved values. It reports
// whether Step has work to do.
func (v *ValueFiles) Feed(m *Mesh, now time.Time, stops bool) bool {
	if !v.files.Takes() {
		return false
	}
	demand := v.files.Demand()
	demand.All = stops
	batch := m.Log().ValueFeeder().Next(now, demand, m.ValueState() == journal.ValuesComplete)
	if batch != nil {
		v.files.Add(batch)
	}
	return batch != nil
}

// Step writes and syncs the files. The wall argument is the machine's wall-clock time. An error says why some values cannot be
// saved.
func (v *ValueFiles) Step(now, wall time.Time) error { return v.files.Step(now, wall) }

// Deadline is when Feed and Step must be called next. The zero time means never.
func (v *ValueFiles) Deadline(m *Mesh) time.Time {
	if !v.files.Takes() {
		return v.files.Deadline()
	}
	return earliest(v.files.Deadline(), m.Log().ValueFeeder().Deadline())
}
