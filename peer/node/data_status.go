package node

import (
	"fmt"

	"hearsay/peer/internal/disk"
)

// DiskStatus tells of the data folder.
type DiskStatus struct {
	Failing    bool  `json:"failing"` // nothing is being saved; Status.Warnings says why
	Bytes      int64 `json:"bytes"`   // of the segments
	Segments   int   `json:"segments"`
	ValueBytes int64 `json:"value_bytes"` // of the files of kept values

	WrittenBytes uint64 `json:"written_bytes"`
	Syncs        uint64 `json:"syncs"`
	SyncUS       int64  `json:"sync_us"`       // how long they took together, with their writes
	Errors       uint64 `json:"errors"`        // writes, syncs and deletions that failed
	Unsynced     uint64 `json:"unsynced"`      // records that the writer has, and has not synced
	BacklogBytes int64  `json:"backlog_bytes"` // of new messages that wait in the log for the writer
	Skipped      uint64 `json:"skipped"`       // messages that left the log before the writer took them

	Pages    uint64 `json:"pages"`    // reads of the files, for readers and neighbors that are behind
	Rechecks uint64 `json:"rechecks"` // segments that were read again, since they or their indexes were damaged

	// What the start found, and the damage that was found since.
	Restored        uint64 `json:"restored"`
	DamagedBytes    int64  `json:"damaged_bytes"`
	MissingSegments int    `json:"missing_segments"`
}

// addDisk adds to a status what the node knows of its data folder.
func (n *Node) addDisk(status *Status) {
	s := n.store
	if s == nil {
		return
	}
	w := s.writer.Status()
	d := s.found
	d.Failing = w.Err != nil
	d.Bytes = w.Bytes
	d.Segments = w.Segments
	d.WrittenBytes = w.Written
	d.Syncs = w.Syncs
	d.SyncUS = w.SyncTime.Microseconds()
	d.Errors = w.Errors + w.IndexErrors
	d.Pages = s.pages
	d.Rechecks = w.Rechecks
	d.DamagedBytes += w.DamagedBytes
	d.MissingSegments += w.MissingSegments
	d.Unsynced = w.Unsynced
	d.BacklogBytes = int64(n.outgoing.Backlog())
	d.Skipped = n.outgoing.Skipped()
	status.Disk = &d
	n.addValueFiles(status)
	if d.Failing {
		warning := Warning{Cause: "disk-failing", Text: "messages cannot be saved: " + w.Err.Error(), Remedy: disk.Remedy(w.Err)}
		status.Warnings = append(status.Warnings, warning)
	}
	if d.DamagedBytes > 0 || d.MissingSegments > 0 {
		status.Warnings = append(status.Warnings, Warning{
			Cause:  "disk-damaged",
			Text:   fmt.Sprintf("the peer has found damage in the data folder (damaged bytes: %d, missing segments: %d), and messages that no other peer has are lost", d.DamagedBytes, d.MissingSegments),
			Remedy: "check the disk; `peer data check` has details",
		})
	}
}
