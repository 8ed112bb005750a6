package outbox

import (
	"fmt"
	"iter"
	"time"

	"hearsay/internal/segment"
	"hearsay/peer/journal"
	"hearsay/peer/planted"
	"hearsay/peer/wire"
)

// backlogShare of the log is how far the disk may fall behind before messages wait for it.
const backlogShare = 8

// Cursor is the [Log] of a real peer.
type Cursor struct {
	journal.Unsaved
	log *journal.Log

	syncing   *ticket // of the sync that the log has asked for; nil if there is none
	syncingTo uint64  // how many messages had entered the log by then
}

// NewCursor returns a cursor behind what was restored.
func NewCursor(log *journal.Log) *Cursor { return &Cursor{Unsaved: log.Unsaved(), log: log} }

// Next is that of [Log].
func (c *Cursor) Next(r *segment.Record) (Passed, bool) {
	ok := c.log.NextUnsaved(&c.Unsaved, r)
	return Passed{Own: c.Own, Evicted: c.OwnEvicted}, ok
}

// Save gives the disk what is new in the log, and reports whether it had no room for all. The loop of a peer with a disk
// calls it in each turn: after the links have got what is new, and before the readers do.
func (o *Outbox) Save() (more bool) {
	defer o.cfg.Disk.Return()
	acks := o.cfg.Disk.Borrow()
	more = o.feeder.Feed(acks, o.core.Self())
	o.cursor.syncWanted(acks, !more)
	return more
}

// syncWanted tells the log of the sync that it has asked for. It begins one when the disk has been given all.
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

// Skipped is how many messages of any peer have left the log before the disk took them.
func (o *Outbox) Skipped() uint64 { return o.cursor.Evicted }

// waitsForDisk reports whether the taken events must not be published yet. A disk that fails holds nothing up.
func (o *Outbox) waitsForDisk(now time.Time) bool {
	if o.cfg.Disk == nil {
		return false
	}
	acks := o.cfg.Disk.Borrow()
	defer o.cfg.Disk.Return()
	q := &o.lanes[Events]
	self := Publisher{Name: o.cfg.Name, Next: ID{o.core.Self(), o.core.Next()}, Published: o.core.Published(), Unshared: o.core.Log().Unshared()}
	if q.Taken.HasKeys() && !o.feeder.WriteAhead(acks, q, self, now) {
		return true
	}
	if ahead := o.feeder.Ahead(); ahead > self.Published {
		hold, step := acks.Hold(ahead)
		acks.urge(step)
		return hold && !planted.On(planted.PublishBeforeSync)
	}
	return o.Backlog() > o.cfg.LogBytes[Events]/backlogShare && !o.closed && acks.Err() == nil
}

// diskErr says why nothing is being saved. It is nil without a disk.
func (o *Outbox) diskErr() error {
	if o.cfg.Disk == nil {
		return nil
	}
	defer o.cfg.Disk.Return()
	return o.cfg.Disk.Borrow().Err()
}

// Accepted is the count of the last event. It is shared.
func (o *Outbox) Accepted() uint64 { return o.lanes[Events].Accepted() }

// Spans finds the events among some receipts, for [Acks.Wait]. It is shared.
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

// Unsaved is Backlog with history.
func (o *Outbox) Unsaved() int { return o.Backlog() + o.core.Log().UnsavedHistory(&o.cursor.Unsaved) }
