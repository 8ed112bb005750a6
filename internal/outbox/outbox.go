package outbox

import (
	"time"

	"hearsay/internal/replica"
	"hearsay/peer/journal"
	"hearsay/peer/wire"
)

// RetryEvery is how soon the driver tries again while the outbox is busy: short beside the time that a full link takes to drain,
// long beside a turn.
const RetryEvery = time.Millisecond

// Lane names one of the two queues. Transient messages have their own, so they never wait for the disk, and a flood of them
// holds back no event.
type Lane uint8

// The lanes, and their number.
const (
	Events Lane = iota
	Transient
	Lanes
)

// Core is what the outbox uses of a mesh.Mesh, which imports this package.
type Core interface {
	Log() *journal.Log
	Replicas() *replica.State

	Self() wire.Origin
	Next() uint64
	Published() uint64
	Publish(now time.Time, body []byte, parent wire.Context) error
	PublishHeadedSince(now, accepted time.Time, body []byte, parent wire.Context) error
	AppendCopy(b []byte) ([]byte, bool)
	PublishCopy(now time.Time, body []byte) error

	TransientSelf() wire.Origin
	NextTransient() uint64
	PublishTransient(now, accepted time.Time, body []byte, headed bool, parent wire.Context) error
	PublishTransientUntraced(now time.Time, body []byte) error

	Flush(now time.Time, n uint64)
	FlushTransient(now time.Time, n uint64)
	Confirmed() uint64
	ConfirmedTransient() uint64
	HandedOn() bool
	Unsent() uint64
}

// Disk is the driver of the saver, with which the outbox shares the Acks.
type Disk interface {
	// Borrow lends the Acks until Return.
	Borrow() *Acks
	// Return has the saver step soon, if [Acks.Pending].
	Return()
}

// Config is what the outbox must know of its peer.
type Config struct {
	Name            string
	LogBytes        [Lanes]int    // the limit of each lane's log
	Retain          time.Duration // of the log of events; 0 is for ever
	TransientTopics []wire.Filter
	Keys            Keys // with those that the data folder had
	Disk            Disk // nil without a data folder
	Copies          int  // for senders that do not choose
	Visitor         bool // the peer ends soon, so its copies do not count
	Tracer          Tracer
}

// Outbox has all rules for a peer's own messages. The package's comment says which methods are shared.
type Outbox struct {
	cfg     Config
	core    Core
	started time.Time

	// Shared with the callers.
	lanes         [Lanes]Queue
	keys          Keys
	sentTransient uint64 // the count of the last transient message that a caller has sent
	closed        bool

	// Of the loop alone.
	cursor   *Cursor // nil without a disk
	feeder   Feeder
	flushes  []flush
	requests []*Request // the oldest first
	promises []promise
	deadline time.Time

	spans      publishSpans
	publishing struct { // the message that the core is publishing, for Admit
		message *Message
		lane    Lane
	}
}

// New returns the outbox of a core that has just been made, and restored if it has a disk.
func New(cfg Config, core Core, now time.Time) *Outbox {
	o := &Outbox{cfg: cfg, core: core, started: now, keys: cfg.Keys}
	for lane := range Lanes {
		o.lanes[lane] = NewQueue(cfg.LogBytes[lane])
	}
	o.Renumber()
	if cfg.Disk != nil {
		o.cursor = NewCursor(core.Log())
		o.feeder = NewFeeder(o.cursor, now)
	}
	return o
}

// Renumber follows the core into a new epoch. What waits is published in that too, although its receipts name the former one,
// in which no peer would take it. It is shared.
func (o *Outbox) Renumber() {
	o.lanes[Events].Renumber(ID{o.core.Self(), o.core.Next()})
	o.lanes[Transient].Renumber(ID{o.core.TransientSelf(), o.core.NextTransient()})
}
