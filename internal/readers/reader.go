package readers

import (
	"slices"
	"time"

	"hearsay/internal/lack"
	"hearsay/peer/journal"
	"hearsay/peer/wire"
)

// ReadAhead messages, or readAheadBytes of them, fill a queue. They are taken from the log readStep at a time.
const (
	ReadAhead      = 1024
	readAheadBytes = 1 << 20
	readStep       = 64
)

// Options say what a reader gets, and where it begins. Most are those of node.ListenOptions.
type Options struct {
	From        *journal.Position // to resume from; the reader keeps it, and moves it
	Filters     []wire.Filter
	Own         bool
	History     bool
	Current     bool
	Deletions   bool
	CatchUp     bool
	NoTransient bool
	Gap         bool

	TransientAge time.Duration // it also gets the earlier transient messages up to this age

	Since, Until time.Time
	ToEnd        bool

	Feed      bool // its filters can change, and without any it gets nothing
	Confirms  bool // its position moves by Confirm, as that of a feed does
	Resumable bool // it keeps a position from the start
	Raw       bool // it also gets copies of values, and values that have lost
}

// Losses count what a reader will never get.
type Losses struct{ Missed, Gaps, Transient uint64 }

// Reader is the state of one subscription.
type Reader struct {
	feed   bool
	endsIn time.Duration  // from its start, with Options.Until
	cursor journal.Reader // of the loop alone

	// Shared.
	queue       []journal.Message
	bytes       int  // of the texts in queue
	full        bool // and the log may have more
	perishes    bool // queue has had a message with a time to live
	losses      Losses
	checkpoint  *journal.Checkpoint
	opening     bool // current values are to follow queue
	unconfirmed int  // events that a feed with a position has taken
	amender     Amender

	// Of the program alone. A feed shares its position.
	batch      []journal.Message // its memory is the next queue's
	given      int               // how many of batch the program has
	noted      int               // how many of batch the position is behind
	checks     bool              // batch may have a message with a time to live
	untold     untold
	catchingUp bool              // it has Options.CatchUp, and Opening has not yet been false
	position   *journal.Position // nil until one is wanted
}

// Open begins a reader in the log of a peer that publishes as self.
func Open(log *journal.Log, now time.Time, self wire.Origin, o Options) *Reader {
	r := &Reader{feed: o.Feed || o.Confirms, position: o.From, cursor: start(log, now, self, &o)}
	if o.Feed {
		r.cursor.Refilter(o.Filters, nil)
	} else {
		log.Select(&r.cursor, o.Filters, o.Current)
	}
	if o.Current && o.Deletions {
		r.cursor.SelectDeletions()
	}
	if o.Current && o.CatchUp {
		r.cursor.CatchUp()
		r.catchingUp = true
	}
	if o.Raw {
		r.cursor.Raw()
	}
	if o.ToEnd || !o.Until.IsZero() {
		r.endsIn = log.Until(&r.cursor, o.Until)
	}
	if o.Gap {
		r.cursor.FlagGap()
	}
	if o.Resumable && !r.Located() {
		r.Locate(log)
	}
	if !o.NoTransient {
		r.cursor.Transient()
		r.cursor.RecallTransient(o.TransientAge)
	}
	return r
}

func start(log *journal.Log, now time.Time, self wire.Origin, o *Options) journal.Reader {
	if o.From != nil {
		cursor := log.Resume(now, o.From, o.Own)
		if !o.Own {
			o.From.Pass(self)
		}
		return cursor
	}
	log.Advance(now)
	if !o.Since.IsZero() {
		return log.HistorySince(o.Own, o.Since)
	}
	if o.History {
		return log.History(o.Own)
	}
	return log.Tail(o.Own)
}

// Fill reads what comes next in the log, as far as the queue has room. It reports whether the queue has stopped being empty,
// and the new losses. It is shared.
func (r *Reader) Fill(log *journal.Log) (first bool, lost Losses) {
	wasEmpty := len(r.queue) == 0
	queued := len(r.queue)
	log.Read(&r.cursor, nil, 0) // counts what a reader with a full queue has missed
	for !r.full {
		had := len(r.queue)
		if had >= readStep && cap(r.queue) < had+readStep { // append would leave many smaller queues behind
			r.queue = slices.Grow(r.queue, min(3*had, ReadAhead+readStep-had))
		}
		if r.queue = log.Read(&r.cursor, r.queue, had+readStep); len(r.queue) == had {
			break
		}
		for i := had; i < len(r.queue); i++ {
			r.bytes += len(r.queue[i].Text)
			r.perishes = r.perishes || r.queue[i].TTL > 0
		}
		r.full = len(r.queue) >= ReadAhead || r.bytes >= readAheadBytes
	}
	r.amend(queued)
	before := r.losses
	r.losses = Losses{r.cursor.Missed, r.cursor.Gaps, r.cursor.TransientMissed()}
	r.checkpoint = r.cursor.Checkpoint()
	r.opening = r.cursor.Opening()
	return wasEmpty && len(r.queue) > 0, Losses{r.losses.Missed - before.Missed, r.losses.Gaps - before.Gaps, r.losses.Transient - before.Transient}
}

// Losses are all since the reader began. It is shared.
func (r *Reader) Losses() Losses { return r.losses }

// Cause is that of the last gap. The loop calls it.
func (r *Reader) Cause() journal.GapCause { return r.cursor.Cause }

// Queued is how many messages wait for Take. It is shared.
func (r *Reader) Queued() int { return len(r.queue) }

// Unread is how many messages wait in the log, in the queue, and for their confirmation. It is shared.
func (r *Reader) Unread(log *journal.Log) uint64 {
	return log.Unread(&r.cursor) + uint64(len(r.queue)+max(r.unconfirmed, 0))
}

// EndsIn is how long after its start the time of Options.Until comes.
func (r *Reader) EndsIn() time.Duration { return r.endsIn }

// Ended reports whether the queue has got all up to that time. The loop calls it.
func (r *Reader) Ended(log *journal.Log) bool { return log.Ended(&r.cursor) }

// Incomplete says why the reader may not have had all messages of its time. The loop calls it.
func (r *Reader) Incomplete() lack.Cause { return r.cursor.Incomplete() }

// Absent names the peers for which Incomplete is lack.Unreached.
func (r *Reader) Absent() lack.Absent { return r.cursor.Absent() }

// Refilter changes the filters of a feed. The loop calls it.
func (r *Reader) Refilter(add, remove []wire.Filter) { r.cursor.Refilter(add, remove) }
