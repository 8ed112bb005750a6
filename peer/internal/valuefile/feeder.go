package valuefile

import (
	"encoding/binary"
	"time"

	"hearsay/internal/segment"
	"hearsay/peer/internal/values"
	"hearsay/peer/wire"
)

const (
	// saveAfter is how long a change waits that a message has brought. It spares flash, and is what a blackout may cost of
	// transient values.
	saveAfter = time.Minute
	// saveUnloggedAfter is how long one waits that is in no log.
	saveUnloggedAfter = time.Second
	// batchBytes is the size of a batch, which is cut in one turn of the loop. It doubles after growEvery batches, so that the
	// cursor reaches the end of a table that changes quickly.
	batchBytes = 1 << 20
	growEvery  = 16
	// slackBytes is how much the files may have beyond twice the table. It spares a small table its rewrites.
	slackBytes = 2 << 20
)

// Demand is what the Files want of the Feeder.
type Demand struct {
	Held    uint64 // the last segment of the log that waits until its values are saved; 0 if none does
	Weight  int64  // of the files
	Damaged bool   // the start found damage
	Lost    bool   // a file was deleted while the peer ran
	All     bool   // the peer stops

	SyncEvery time.Duration // changes wait at least so long
}

// Batch is a piece of one pass through the changes of the table.
type Batch struct {
	records  []byte
	rewrites bool   // it is the first of a pass through the whole table
	last     bool   // the files then have all that the table has
	releases uint64 // and the segments of the log up to this one may go
}

// Last reports whether the batch ends its pass.
func (b *Batch) Last() bool { return b.last }

// Feeder is the cursor of the files in a table.
type Feeder struct {
	table   *values.Table
	started time.Time // what the table's times count from

	revision uint64    // the changes up to this one are in batches
	floor    uint64    // and so is this
	erased   uint64    // the table's, when that was last looked at
	stale    bool      // the files may have a value whose deletion they will never get
	released uint64    // of the last batch
	due      time.Time // when the next pass begins; zero if nothing has changed
	batches  int       // of the pass that is under way; 0 if none is

	synced uint64 // the revision of the last pass that the files have ended
	wanted uint64 // the changes up to this one do not wait

	encoder segment.Encoder
}

// NewFeeder returns a cursor behind the revision and the floor that the files have.
func NewFeeder(table *values.Table, started time.Time, revision, floor uint64) *Feeder {
	return &Feeder{table: table, started: started, revision: revision, synced: revision, floor: floor}
}

// Has reports whether the files have synced the changes up to a revision. Otherwise those are due at once.
func (f *Feeder) Has(revision uint64) bool {
	f.wanted = max(f.wanted, revision)
	return f.synced >= revision
}

// Deadline is when Next has a batch without a further change. The zero time means never.
func (f *Feeder) Deadline() time.Time { return f.due }

// Next returns the next batch, or nil if none is due. The caller asks again only when the Files have taken it. Complete says
// that neighbors have mended what damage has cost.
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
		return d.Held > f.released
	}
	wait := saveAfter
	if f.table.Urgent() > f.revision {
		wait = saveUnloggedAfter
	}
	if due := now.Add(max(wait, d.SyncEvery)); f.due.IsZero() || due.Before(f.due) {
		f.due = due
	}
	return d.All || d.Held > f.released || f.wanted > f.revision || !now.Before(f.due)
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
	// The floor comes last: the start takes no value from the log that is below it.
	if f.floor != f.table.Floor() {
		f.floor = f.table.Floor()
		b.records = f.appendFloor(b.records, now)
	}
	if !f.stale { // otherwise only the log has that deletion
		f.released = max(f.released, d.Held)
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

// FloorOf reads the floor from the body of a note. It is 0 if that is malformed.
func FloorOf(body []byte) uint64 {
	floor, _ := binary.Uvarint(body)
	return min(floor, wire.MaxVersion)
}
