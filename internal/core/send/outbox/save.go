package outbox

import (
	"fmt"
	"iter"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/planted"
	"hearsay/internal/core/segment"
	"hearsay/internal/core/wire"
)

// backlogShare limits how far the disk may fall behind: at 1/backlogShare of the log's size, new messages wait for the disk.
const backlogShare = 8

// Cursor is the [Log] of a real peer.
type Cursor struct {
	journal.Unsaved
	log *journal.Log

	syncing   *ticket // the wait for the sync that the log has requested; nil if there is none
	syncingTo uint64  // how many messages had entered the log when that sync started
}

// NewCursor returns a cursor that starts after the messages that were restored from disk.
func NewCursor(log *journal.Log) *Cursor { return &Cursor{Unsaved: log.Unsaved(), log: log} }

// Next implements [Log].
func (c *Cursor) Next(r *segment.Record) (Passed, bool) {
	ok := c.log.NextUnsaved(&c.Unsaved, r)
	return Passed{Own: c.Own, Evicted: c.OwnEvicted}, ok
}

// Save passes the log's new records to the disk, and reports whether some did not fit into the buffer. If the peer has a disk,
// the event loop calls Save in each turn, after it has sent new messages to the links and before it delivers them to readers.
func (o *Outbox) Save() (more bool) {
	defer o.cfg.Disk.Return()
	acks := o.cfg.Disk.Borrow()
	more = o.feeder.Feed(acks, o.core.Self())
	o.cursor.syncWanted(acks, !more)
	return more
}

// syncWanted performs the syncs that the log requests. It starts a sync once all records have been passed to the disk, and
// reports the completion to the log.
func (c *Cursor) syncWanted(acks *Acks, fedAll bool) {
	saving := c.log.Saving()
	if c.syncing == nil && saving.Wanted > saving.Synced && fedAll && acks.Err() == nil {
		c.syncing = acks.ticket(nil)
		c.syncingTo = saving.Entered
	}
	if c.syncing == nil || !c.syncing.done {
		return
	}
	if c.syncing.err == nil {
		saving.Synced = c.syncingTo
	}
	c.syncing = nil
}

// Backlog is how many bytes of new messages wait in the log for the disk.
func (o *Outbox) Backlog() int { return o.core.Log().UnsavedBytes(&o.cursor.Unsaved) }

// Skipped returns how many messages of any publisher were evicted from the log before they were saved.
func (o *Outbox) Skipped() uint64 { return o.cursor.Evicted }

// waitsForDisk reports whether the messages that the event loop has taken from the queue must wait for the disk before they
// are published. They wait if one has an idempotency key that is not synced yet, or if the disk is too far behind. They
// never wait for a failing disk.
func (o *Outbox) waitsForDisk(now time.Time) bool {
	if o.cfg.Disk == nil {
		return false
	}
	acks := o.cfg.Disk.Borrow()
	defer o.cfg.Disk.Return()
	q := &o.lanes[Events]
	self := Publisher{Name: o.cfg.Name, Next: ID{o.core.Self(), o.core.Next()}, Published: o.core.Published(), Unshared: o.core.Log().Unshared()}
	if q.Taken.HasKeys() {
		self.Uptime = now.Sub(o.started)
		if !o.feeder.WriteAhead(acks, q, self, now) {
			return true
		}
	}
	if ahead := o.feeder.Ahead(); ahead > self.Published {
		hold, step := acks.Hold(ahead)
		acks.urge(step)
		return hold && !planted.On(planted.PublishBeforeSync)
	}
	return o.Backlog() > o.cfg.LogBytes[Events]/backlogShare && !o.closed && acks.Err() == nil
}

// diskErr returns the error that prevents saving. It is nil if the disk works, or if the peer has no disk.
func (o *Outbox) diskErr() error {
	if o.cfg.Disk == nil {
		return nil
	}
	defer o.cfg.Disk.Return()
	return o.cfg.Disk.Borrow().Err()
}

// Accepted returns how many non-transient messages this run has accepted. The caller must hold the node's lock.
func (o *Outbox) Accepted() uint64 { return o.lanes[Events].Accepted() }

// Spans converts receipts to the ranges of messages that [Acks.Wait] takes. It skips transient messages. The caller must
// hold the node's lock.
func (o *Outbox) Spans(receipts iter.Seq[Receipt]) (messages []Span, err error) {
	for r := range receipts {
		if r.Lane == Transient {
			continue
		}
		count, err := o.count(r.ID)
		if err != nil {
			return nil, err
		}
		messages = Append(messages, Span{count, count})
	}
	return messages, nil
}

func (o *Outbox) count(id ID) (uint64, error) {
	count, known := o.lanes[Events].Count(id)
	if !known {
		return 0, fmt.Errorf("this node has not accepted message %q; pass a receipt that it has returned since its start", wire.MessageID(id.Origin, id.Seq))
	}
	return count, nil
}

// Unsaved is like Backlog, but also includes backfilled messages.
func (o *Outbox) Unsaved() int { return o.Backlog() + o.core.Log().UnsavedHistory(&o.cursor.Unsaved) }
