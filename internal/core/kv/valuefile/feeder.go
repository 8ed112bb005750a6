package valuefile

import (
	"encoding/binary"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/segment"
	"hearsay/internal/core/wire"
)

const (
	// saveAfter is the delay before a change that arrived as a message is written to the value files. The delay reduces flash
	// wear. Most such changes are also in the saved log. Transient messages are not, so a power cut can lose the values that
	// they set during this period.
	saveAfter = time.Minute
	// saveUnloggedAfter is the delay before a change is saved if the message log does not contain it, such as a value that
	// arrived by anti-entropy.
	saveUnloggedAfter = time.Second
	// batchBytes is the size of a batch. Each batch is built in one turn of the event loop. The size doubles after every
	// growEvery batches, so that the cursor catches up with a table that changes quickly.
	batchBytes = 1 << 20
	growEvery  = 16
	// slackBytes is how far the files may exceed twice the table's size. It keeps a small table from being rewritten often.
	slackBytes = 2 << 20
)

// Demand is the state of the disk from which the Feeder decides when to save values, and whether to rewrite the whole table.
type Demand struct {
	Pinned  uint64 // the last log segment that cannot be deleted until its values are saved; 0 if there is none
	Weight  int64  // the total size of the value files
	Damaged bool   // damage was found at startup
	Lost    bool   // a file was deleted while the peer ran
	All     bool   // the peer is stopping, so all changes must be saved now

	SyncEvery time.Duration // the minimum delay before changes are saved
}

// Batch is a group of encoded changes of the table, ready to be written. A pass is a series of batches that brings the files up
// to date with the table.
type Batch struct {
	records  []byte
	rewrites bool   // the batch is the first of a pass that rewrites the whole table
	last     bool   // the batch ends its pass, so the files are then up to date
	releases uint64 // once the pass is synced, the log segments up to this one may be deleted
}

// Last reports whether the batch ends its pass.
func (b *Batch) Last() bool { return b.last }

// Feeder is a cursor in a table's changes. It produces the batches that Files saves.
type Feeder struct {
	table   *values.Table
	started time.Time // the peer's start; the table's times are relative to it

	revision uint64    // the changes up to this revision are already in batches
	floor    uint64    // the last result of Table.Floor that was put into a batch
	erased   uint64    // the result of Table.Erased at the last check
	stale    bool      // the files may have a value whose deletion the table has already forgotten
	released uint64    // Batch.releases of the last batch
	due      time.Time // when the next pass starts; zero if nothing has changed
	batches  int       // the number of batches in the current pass; 0 if no pass is in progress

	synced uint64 // the revision of the last pass that is synced to disk
	wanted uint64 // the changes up to this revision must be saved without delay

	encoder segment.Encoder
}

// NewFeeder returns a Feeder that yields only the changes that are not on disk yet. revision and floor are the values of
// Table.Revision and Table.Floor that the files already reflect.
func NewFeeder(table *values.Table, started time.Time, revision, floor uint64) *Feeder {
	return &Feeder{table: table, started: started, revision: revision, synced: revision, floor: floor}
}

// Has reports whether the changes up to the given revision are synced to disk. If not, it makes them due immediately.
func (f *Feeder) Has(revision uint64) bool {
	f.wanted = max(f.wanted, revision)
	return f.synced >= revision
}

// Deadline returns when Next will have a batch, even if the table does not change again. The zero time means never.
func (f *Feeder) Deadline() time.Time { return f.due }

// Next returns the next batch, or nil if none is due. The caller must not call Next again until Files has accepted the batch.
// complete is true once neighbors have restored the values that were lost to damage.
func (f *Feeder) Next(now time.Time, d Demand, complete bool) *Batch {
	if erased := f.table.Erased(); erased != f.erased {
		f.erased = erased
		f.stale = f.stale || erased > f.revision
	}
	b := Batch{}
	if f.batches == 0 {
		f.synced = f.revision
		repairs := d.Damaged && complete || d.Lost
		if !f.isDue(now, d) && !repairs {
			return nil
		}
		b.rewrites = repairs || f.stale || d.Weight > 2*int64(f.table.Weight())+slackBytes
	}
	return f.cut(now, d, b)
}

func (f *Feeder) isDue(now time.Time, d Demand) bool {
	if f.revision == f.table.Revision() && f.floor == f.table.Floor() && !f.stale {
		return d.Pinned > f.released
	}
	wait := saveAfter
	if f.table.Urgent() > f.revision {
		wait = saveUnloggedAfter
	}
	if due := now.Add(max(wait, d.SyncEvery)); f.due.IsZero() || due.Before(f.due) {
		f.due = due
	}
	return d.All || d.Pinned > f.released || f.wanted > f.revision || !now.Before(f.due)
}

func (f *Feeder) cut(now time.Time, d Demand, b Batch) *Batch {
	f.due = time.Time{}
	if b.rewrites {
		f.revision = 0
		f.stale = false
		b.records = f.appendFloor(b.records, now) // an empty table needs a file too
	}
	room := batchBytes << min(f.batches/growEvery, 8)
	var body []byte
	for _, v := range f.table.Since(f.revision) {
		if len(b.records) >= room {
			f.batches++
			return &b
		}
		f.revision = v.Revision
		if !v.Replaced {
			body = appendBody(body[:0], v)
			set := f.started.Add(v.Published)
			record := segment.Record{Origin: v.Origin, Name: v.Name, Seq: v.Seq, Published: set, Before: set, Context: v.Context, Body: body}
			b.records = f.encoder.Append(b.records, &record)
		}
	}
	f.revision = f.table.Revision()
	f.batches = 0
	// Write the floor after the values. At startup, the table ignores log messages whose version is at or below the saved
	// floor. If a crash left the new floor on disk without the values, those values could not be restored from the log.
	if f.floor != f.table.Floor() {
		f.floor = f.table.Floor()
		b.records = f.appendFloor(b.records, now)
	}
	// Stale files still have a deleted value, and only the log has the deletion. The log's segments must then stay.
	if !f.stale {
		f.released = max(f.released, d.Pinned)
	}
	b.last = true
	b.releases = f.released
	return &b
}

func (f *Feeder) appendFloor(b []byte, now time.Time) []byte {
	return f.encoder.Append(b, &segment.Record{Note: true, Published: now, Body: binary.AppendUvarint(nil, f.floor)})
}

// appendBody appends the body of the message that set v.
func appendBody(b []byte, v *values.Value) []byte {
	head := v.Head()
	b = wire.AppendHead(b, &head)
	wire.NewSealer(v.Origin).Seal(b, v.Seq)
	return append(b, v.Text...)
}

// FloorOf decodes a saved [values.Table.Floor] from the body of a note record. It returns 0 if the body is malformed.
func FloorOf(body []byte) uint64 {
	floor, _ := binary.Uvarint(body)
	return min(floor, wire.MaxVersion)
}
