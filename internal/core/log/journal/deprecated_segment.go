package journal

import (
	"math/rand/v2"
	"time"

	"hearsay/internal/core/segment"
)

// Package segment implements the files of a data folder, but it is internal. The aliases in this
// file remain for programs that cannot import it. They are deprecated, except for those needed by a
// program that provides its own Disk, such as the simulator.

// Record is a message in the form in which it is saved. It is self-contained, and has no state of
// the process that saved it.
type Record = segment.Record

// Disk is a folder of files.
type Disk = segment.Disk

// File is an entry of a Disk.
type File = segment.File

// Segment is the result of reading one file of records.
//
// Deprecated: Use `peer data check`.
type Segment = segment.Segment

// Contents is the result of reading a data folder.
//
// Deprecated: Use `peer data check`.
type Contents = segment.Contents

// Encoder encodes a stream of records, as AppendRecord does for one. The zero value is ready to
// use.
//
// Deprecated: Set node.Config.Data, and the node saves its log.
type Encoder = segment.Encoder

// Saver writes records to segment files, reports which records are synced, and deletes old
// segments.
type Saver = segment.Saver

// SaverConfig says how much a Saver keeps.
type SaverConfig = segment.SaverConfig

// SaverStatus contains the counters and the state of a Saver.
//
// Deprecated: Set node.Config.Data, and the node saves its log.
type SaverStatus = segment.SaverStatus

// Found describes what the data folder contained at startup.
//
// Deprecated: Set node.Config.Data, and the node saves its log.
type Found = segment.Found

// RetryInterval is how soon a Saver tries a new segment after a failure.
//
// Deprecated: Set node.Config.Data, and the node saves its log.
const RetryInterval = segment.RetryInterval

// ErrLaterFormat is returned for a folder to which a later release has written.
var ErrLaterFormat = segment.ErrLaterFormat

// AppendRecord appends the encoding of r that a Saver accepts to b.
func AppendRecord(b []byte, r *Record) []byte { return segment.AppendRecord(b, r) }

// ReadFolder calls visit for every intact record, in file order. The record is valid only during
// the call.
//
// Deprecated: Use `peer data check` and `peer data dump`.
func ReadFolder(disk Disk, visit func(name string, r *Record)) (Contents, error) {
	return segment.ReadFolder(disk, visit)
}

// OpenSaver reads a data folder, calls restore for each saved record, and returns a Saver for new
// records.
func OpenSaver(disk Disk, cfg SaverConfig, now time.Time, rng *rand.Rand, restore func(*Record)) (*Saver, error) {
	return segment.OpenSaver(disk, cfg, now, rng, restore)
}
