// Package segment stores records in the files of a data folder, and reads them back after any crash. README.md describes the
// file format.
//
// The package is pure: it has no clock, goroutines or locks, and it accesses files only through a [Disk]. It knows nothing of
// the in-memory log. Package journal decides which records are saved. Package outbox decides which messages are acknowledged.
//
// # Terms
//
//	record     A message, a note or a header, with a checksum. Each record can be decoded without the others.
//	note       A record of the peer's state other than messages. Only the newest note is valid. Each segment starts with a copy.
//	segment    An append-only file of records. Its name contains its number, its salt and the format version.
//	salt       Eight random bytes that start every record of a segment. After damage, the scanner searches for the next salt.
//	marker     An empty file whose name says which segments must exist.
//	run        One execution of a peer, from startup to exit. The type [Run] is different: a range of consecutive messages.
//	origin     One run of a publisher. Its messages are numbered from 1.
//	local      A message is local if this peer published it, or if a sender handed it over to this peer.
//	hold       At startup, the dates of unacknowledged local messages move forward by the downtime. That shift is a hold.
//	torn       An unfinished write at the end of a segment is torn. It was never synced, so it does not count as damage.
//	padding    Bytes behind the records of the open segment, which the next records overwrite. They make small syncs cheaper.
//	retired    A retired segment is no longer named by the marker, and is waiting to be deleted.
//	weight     The number of bytes that a record or a segment counts toward the size limit.
//	core time  The time by the running peer's own clock, which ignores changes of the wall clock after startup.
//
// # Files
//
//	record.go, format.go   Define [Record] and its encoding.
//	scanner.go             Finds the intact records of a segment, and distinguishes a torn write from damage.
//	padding.go             Writes the padding, and recognizes what a power cut has left of it.
//	decoder.go             Decodes an intact record into a Record.
//	folder.go              Lists the segments, and detects missing and truncated ones. See [ReadFolder].
//	marker.go              Reads and updates the marker.
//	saver.go               Has the [Saver], which writes, syncs and starts segments, retries, and corrects for wrong clocks.
//	retention.go           Decides which segments are deleted, and when.
//	budget.go              Enforces the size limit, and compacts the oldest segment if necessary.
//	open.go                Opens the folder at startup. It reads some segments, and only the indexes of the others.
//	hold.go                Keeps downtime from counting toward the age of messages that no other peer has.
//	headerless.go          Infers the run and the hold of a segment whose header is damaged.
//	extent.go, stock.go    Describe the messages in one segment, and the messages of one origin in the whole folder.
//	indexer.go, bloom.go   Build a segment's index: the offsets of its messages, and a Bloom filter of each block's topics.
//	indexfile.go           Writes and reads index files.
//	catalog.go             Publishes the list of saved messages to readers, and rescans a segment in which they find damage.
//	pager.go               Reads the next messages for a reader, on any goroutine.
//	survey.go              Reads a folder without a saver.
//	audit.go               Checks that no segment was deleted while the saver was running.
//	series.go              Supports the files of kept values, which have no retention and delay the deletion of log segments.
//
// # Rules
//
// [OpenSaver] reads the folder. The caller then adds records. It calls [Saver.Step] after adding records, and at each deadline.
// Step writes the new records. It also syncs them if a caller is waiting, if the segment is full, or if the last sync was at
// least a second ago (see [Saver.SyncEvery]).
//
// After a failed write or sync, the state of the file is unknown. The saver abandons that segment, and keeps all unsynced records
// in memory. After [RetryInterval] it writes them to a new segment. So it never drops a record, but it may store a record twice.
//
// The oldest segment is retired when it has expired, or when the size limit is filled by messages that are newer than all of its
// own. If the folder reaches twice the limit before then, the saver copies the messages that are still needed from the oldest
// segment to the newest, and then retires the oldest. During the first minute of a run, the saver keeps at least as much data as
// it found at startup. This lasts until all records of that minute are synced.
//
// # Invariants
//
//   - The first [Saver.Saved] records would survive a power cut.
//   - A run never writes to a segment of an earlier run. No record is truncated or overwritten.
//   - The folder has the newest messages that fit the size limit, in whatever order they were added.
//   - Damage destroys only the records that it touches.
//   - An index is only a cache. A message counts as lost only after the segment itself has been read.
//   - The marker may claim less than is on disk, but never more. So a power cut never looks like a deleted segment.
//   - The segment with the only synced copy of the newest note is not deleted.
package segment
