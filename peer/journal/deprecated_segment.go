package journal

import (
	"math/rand/v2"
	"time"

	"hearsay/internal/segment"
)

// The files of a data folder are the concern of package segment. The names here remain for programs outside this folder, which
// cannot import it. They are deprecated, except for those that a shell with a disk of its own needs, as the simulator is one.

// Record is a message as it is saved: it stands alone, and holds nothing that belongs to one process.
type Record = segment.Record

// Disk is a folder of files.
type Disk = segment.Disk

// File is an entry of a Disk.
type File = segment.File

// Segment is what reading a file of records has shown.
//
// Deprecated: Use `peer data check`.
type Segment = segment.Segment

// Contents is what reading a folder has shown.
//
// Deprecated: Use `peer data check`.
type Contents = segment.Contents

// Encoder is AppendRecord for a stream. The zero value is ready.
//
// Deprecated: Set node.Config.Data, and the node saves its log.
type Encoder = segment.Encoder

// Saver writes records to segments, says which are safe, and deletes old segments.
type Saver = segment.Saver

// SaverConfig says how much a Saver keeps.
type SaverConfig = segment.SaverConfig

// SaverStatus is a Saver's account of itself.
//
// Deprecated: Set node.Config.Data, and the node saves its log.
type SaverStatus = segment.SaverStatus

// Found is what was in the folder at the start.
//
// Deprecated: Set node.Config.Data, and the node saves its log.
type Found = segment.Found

// RetryInterval is how soon a Saver tries a new segment after a failure.
//
// Deprecated: Set node.Config.Data, and the node saves its log.
const RetryInterval = segment.RetryInterval

// ErrLaterFormat is returned for a folder to which a later release has written.
var ErrLaterFormat = segment.ErrLaterFormat

// AppendRecord appends a record in the form that a Saver takes.
func AppendRecord(b []byte, r *Record) []byte { return segment.AppendRecord(b, r) }

// ReadFolder shows visit every intact record, in the order of the files. The record is lent.
//
// Deprecated: Use `peer data check` and `peer data dump`.
func ReadFolder(disk Disk, visit func(name string, r *Record)) (Contents, error) {
	return segment.ReadFolder(disk, visit)
}

// OpenSaver hands restore all that is saved, and returns the saver of the new run.
func OpenSaver(disk Disk, cfg SaverConfig, now time.Time, rng *rand.Rand, restore func(*Record)) (*Saver, error) {
	return segment.OpenSaver(disk, cfg, now, rng, restore)
}
