package node

import (
	"fmt"

	"hearsay/peer/internal/disk"
)

// DiskStatus tells of the data folder.
type DiskStatus struct {
	Failing    bool  `json:"failing"`     // Nothing is being saved. A warning has the error
	Bytes      int64 `json:"bytes"`       // Size of the log's files, the segments
	Segments   int   `json:"segments"`    // Their number
	ValueBytes int64 `json:"value_bytes"` // The size of the files of kept values

	WrittenBytes uint64 `json:"written_bytes"` // Bytes written
	Syncs        uint64 `json:"syncs"`         // Syncs that succeeded
	SyncUS       int64  `json:"sync_us"`       // How long those syncs took together, with the writes just before them
	Errors       uint64 `json:"errors"`        // Writes, syncs and deletions that failed
	Unsynced     uint64 `json:"unsynced"`      // Records that the writer has taken and not yet synced
	BacklogBytes int64  `json:"backlog_bytes"` // New messages that wait in the log for the writer
	Skipped      uint64 `json:"skipped"`       // Messages that left the log before the writer took them. This peer has not saved them

	Pages    uint64 `json:"pages"`    // Reads of the files, for readers and neighbors that are behind
	Rechecks uint64 `json:"rechecks"` // Segments that were read again, since they or their indexes were damaged

	Restored        uint64 `json:"restored"`         // Messages that the start restored
	DamagedBytes    int64  `json:"damaged_bytes"`    // Damaged records that this run has found
	MissingSegments int    `json:"missing_segments"` // Segments that this run has found missing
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
	d.BacklogBytes = int64(n.sender.Unsaved().Backlog())
	d.Skipped = n.sender.Unsaved().Skipped()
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
