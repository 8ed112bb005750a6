package folder

import (
	"fmt"
	"path/filepath"
	"time"

	"hearsay/internal/core/kv/valuefile"
	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/segment"
	"hearsay/peer/internal/shell/disk"
	"hearsay/peer/node/internal/shell"
)

// readValues opens the files of kept values in dir, and adds their records to r. log is the saver of the same folder's log.
func (f *Folder) readValues(dir *disk.Folder, log *segment.Saver, r *contents) (*valuefile.Files, error) {
	files, err := valuefile.Open(dir.Sub(valuefile.Folder), log, f.shell.Now(), shell.NewRand(0), func(record *segment.Record) {
		r.saved.AddValue(record)
		r.note(record)
	})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", filepath.Join(f.cfg.Path, valuefile.Folder), err)
	}
	r.foundValues = files.Found()
	return files, nil
}

// note updates r.written with the timestamp of a record.
func (r *contents) note(record *segment.Record) {
	if record.Published.After(r.written) {
		r.written = record.Published
	}
}

// ValuesDamaged reports whether startup found damage in the files of kept values.
func (f *Folder) ValuesDamaged() bool { return f != nil && f.valuesDamaged }

// logValues logs the problems that startup has found with the saved values.
func (f *Folder) logValues(now time.Time, r *contents) {
	bytes, missing := r.foundValues.Damage()
	f.found.DamagedBytes += bytes
	f.found.MissingSegments += missing
	f.valuesDamaged = bytes > 0 || missing > 0
	if f.valuesDamaged {
		f.shell.Log.Warn("the files of kept values are damaged: the intact values are restored, and neighbors are asked for the rest; until one answers, values may be missing or old. Check the disk",
			"cause", "disk-damaged", "folder", filepath.Join(f.cfg.Path, valuefile.Folder), "damaged_bytes", bytes, "missing_segments", missing)
	}
	stats := f.shell.Mesh.ValueStats()
	if stats.Count == 0 {
		return
	}
	f.valuesWritten = r.written
	if age := now.Sub(r.written); age > journal.DeletionLife {
		f.shell.Log.Warn(mayReviveText, "folder", f.cfg.Path, "last_written", shell.Days(age)+" ago")
	}
	if stats.Bytes > stats.Limit {
		f.shell.Log.Warn("the saved values take more than --value-bytes: all are kept, and this peer refuses to set more; raise it, or delete values", "bytes", stats.Bytes, "limit", stats.Limit)
	}
}

const mayReviveText = "this data folder is old, and other peers may have forgotten deletions since it was written, so it may bring deleted values back; " +
	"if the mesh has run meanwhile, check the values, and start such a peer with an empty folder"

// saveValues passes the writer the next batch of values that are due for saving. If all is true, every unsaved value is due. It
// reports whether there was a batch.
func (f *Folder) saveValues(all bool) bool {
	f.valuesDue = time.Time{}
	demand, takes := f.writer.ValueDemand()
	if !takes {
		return false
	}
	demand.All = all
	demand.SyncEvery = f.cfg.SyncEvery
	log := f.shell.Mesh.Log()
	batch := log.ValueFeeder().Next(f.shell.Now(), demand, f.shell.Mesh.ValueState() == journal.ValuesComplete)
	if batch == nil {
		f.valuesDue = log.ValueFeeder().Deadline()
		return false
	}
	f.writer.AddValues(batch)
	return true
}

// Deadline returns when Save must next be called to save values. The zero time means never.
func (f *Folder) Deadline() time.Time {
	if f == nil {
		return time.Time{}
	}
	return f.valuesDue
}

// WarnOfOldValues warns once if the data folder is so old that its retained values may undo deletions.
// Peers remember a deletion only for a limited time. After that, a restored copy of the deleted value spreads through the mesh again.
func (f *Folder) WarnOfOldValues() {
	if f == nil {
		return
	}
	if floor := f.shell.Mesh.Log().ValueTable().Floor(); !f.valuesWritten.IsZero() && int64(floor) > f.valuesWritten.UnixMilli() {
		f.valuesWritten = time.Time{}
		f.shell.Warn(mayReviveText, "folder", f.cfg.Path, "deletions_forgotten_until", time.UnixMilli(int64(floor)).Format(time.DateTime))
	}
}
