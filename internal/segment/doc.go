// Package segment stores records in the files of a data folder, and reads them back after any crash. README.md has the format.
//
// It is pure: it has no clock, goroutines or locks, and reaches files only through a [Disk]. It knows records, and not the log.
// Which records are saved is decided in package journal, and which messages are acknowledged in package outbox.
//
// # Terms
//
//	record    a message, a note or a header, with a checksum. Each record stands alone
//	note      what the peer remembers besides messages. The newest one counts, and each segment begins with a copy
//	segment   an append-only file of records. Its name has its number, its salt and the version of the format
//	salt      eight random bytes with which each record of a segment begins. After damage the scanner searches for them
//	marker    an empty file whose name says which segments must exist
//	run       a peer from its start to its end. A [Run] is consecutive messages of one
//	local     a message that was published at this peer, or that a sender handed to it
//	hold      a start moves the dates of unconfirmed local messages forward by the outage
//	torn      the unfinished write at the end of a segment. It was never synced, so it is no damage
//	retired   a segment that has left the marker, and waits for its deletion
//
// # Files
//
//	record.go, format.go   a [Record], and its bytes
//	scanner.go             finds the intact records of a segment, and tells a torn write from damage
//	decoder.go             turns an intact record into a Record
//	folder.go              lists the segments, and finds those that are missing or cut short: [ReadFolder]
//	marker.go              the marker, and the order in which it may change
//	saver.go               the [Saver]: when to write, sync and begin a segment; retries; wrong clocks
//	retention.go           which segments are deleted, and when
//	budget.go              the limit of bytes: which messages are outdated, and the copying of the others
//	open.go                the start: which segments are read, and which are known by their indexes
//	hold.go                keeps an outage from aging the messages that no other peer has
//	extent.go, stock.go    which messages a segment has, and which a folder has of one origin
//	indexer.go, bloom.go   where in a segment they lie, and which topics a block may have
//	indexfile.go           that as a file
//	catalog.go             what the saver tells readers; it reads a segment again when they find damage
//	pager.go               reads the next messages for a reader, on any goroutine
//	survey.go              reads a folder without a saver
//	audit.go               the check that no file was deleted under a running saver
//	series.go              what the files of values need: segments without retention, and segments of the log that wait for them
//
// # Rules
//
// [OpenSaver] reads the folder. Then the caller adds records, and calls [Saver.Step] after that and at each deadline. A step
// writes. It also syncs if a caller waits, if the segment is full, or if the last sync is a second ago (see [SyncEvery]).
//
// After a failed write or sync the file's state is unknown. The saver gives up that segment, keeps all records that were not
// synced, and writes them to a new segment after [RetryInterval]. So it never drops a record, and a record may be stored twice.
//
// The first segment is retired when it has expired, or when newer messages than all of its own fill the limit of bytes. If old
// messages fill that limit a second time before, its newest are copied, and it is retired then. In the first minute of a run,
// and until all of that minute is synced, the saver keeps as much as it found.
//
// # Invariants
//
//   - The first [Saver.Saved] records would survive a power cut.
//   - A run never writes to a segment of an earlier run. Nothing is truncated or overwritten.
//   - The folder has the newest messages that fit the limit of bytes, in whatever order they were added.
//   - Damage costs only the records that it touches.
//   - An index is a cache. Only a reading of the segment itself decides that a message is lost.
//   - The marker may claim too little, and never too much. So no power cut looks like a deleted segment.
//   - The segment with the only synced copy of the newest note is not deleted.
package segment
