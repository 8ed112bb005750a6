package node

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"time"

	"hearsay/internal/segment"
	"hearsay/peer/internal/disk"
	"hearsay/peer/internal/valuefile"
	"hearsay/peer/journal"
	"hearsay/peer/node/internal/shell"
)

// readValues reads the files of values of a data folder, whose log has the given saver.
func (n *Node) readValues(folder *disk.Folder, log *segment.Saver, r *restoring) (*valuefile.Files, error) {
	files, err := valuefile.Open(folder.Sub(valuefile.Folder), log, n.shell.Now(), rand.New(rand.NewPCG(seeds(0))), func(record *segment.Record) {
		r.saved.AddValue(record)
		r.note(record)
	})
	if err != nil {
		return nil, &ConfigError{"Data", fmt.Errorf("%s: %w", filepath.Join(n.cfg.Data, valuefile.Folder), err)}
	}
	r.foundValues = files.Found()
	return files, nil
}

// note notes the time of a record.
func (r *restoring) note(record *segment.Record) {
	if record.Published.After(r.written) {
		r.written = record.Published
	}
}

// logValues says what the start has found wrong with the saved values.
func (n *Node) logValues(now time.Time, r *restoring) {
	bytes, missing := r.foundValues.Damage()
	n.store.found.DamagedBytes += bytes
	n.store.found.MissingSegments += missing
	if bytes > 0 || missing > 0 {
		n.shell.Log.Warn("the files of kept values are damaged: the intact values are restored, and neighbors are asked for the rest; until one answers, values may be missing or old. Check the disk",
			"folder", filepath.Join(n.cfg.Data, valuefile.Folder), "damaged_bytes", bytes, "missing_segments", missing)
	}
	stats := n.shell.Mesh.ValueStats()
	if stats.Count == 0 {
		return
	}
	n.values.savedUntil = r.written
	if age := now.Sub(r.written); age > journal.DeletionLife {
		n.shell.Log.Warn(mayReviveText, "folder", n.cfg.Data, "last_written", shell.Days(age)+" ago")
	}
	if stats.Bytes > stats.Limit {
		n.shell.Log.Warn("the saved values take more than --value-bytes: all are kept, and this peer refuses to set more; raise it, or delete values", "bytes", stats.Bytes, "limit", stats.Limit)
	}
}

const mayReviveText = "this data folder is old, and other peers may have forgotten deletions since it was written, so it may bring deleted values back; " +
	"if the mesh has run meanwhile, check the values, and start such a peer with an empty folder"

// saveValues gives the writer the values that are due, or all that it lacks. It reports whether there were any.
func (n *Node) saveValues(all bool) bool {
	s := n.store
	s.valuesDue = time.Time{}
	demand, takes := s.writer.ValueDemand()
	if !takes {
		return false
	}
	demand.All = all
	demand.SyncEvery = n.cfg.SyncEvery
	log := n.shell.Mesh.Log()
	batch := log.ValueFeeder().Next(n.shell.Now(), demand, n.shell.Mesh.ValueState() == journal.ValuesComplete)
	if batch == nil {
		s.valuesDue = log.ValueFeeder().Deadline()
		return false
	}
	s.writer.AddValues(batch)
	return true
}

// addValueFiles adds to a status what the node knows of its files of values.
func (n *Node) addValueFiles(status *Status) {
	files := n.store.writer.ValueStatus()
	status.Disk.ValueBytes = files.Bytes
	status.Disk.WrittenBytes += files.Written
	status.Disk.Errors += files.Errors
	if files.Err != nil && !status.Disk.Failing {
		warning := Warning{Cause: "disk-failing", Text: "kept values cannot be saved: " + files.Err.Error(), Remedy: disk.Remedy(files.Err)}
		status.Warnings = append(status.Warnings, warning)
	}
}
