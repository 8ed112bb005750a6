package node

import (
	"context"
	"errors"
	"fmt"
	"time"

	"hearsay/peer/internal/disk"
	"hearsay/peer/journal"
	"hearsay/peer/plumtree"
	"hearsay/peer/wire"
)

var (
	// ErrNotSaved is for a message that is not known to be on the disk. It comes with the cause. From Sync it means that the
	// message may be delivered all the same; from Send and PublishOnce that it was not accepted.
	ErrNotSaved = errors.New("not saved to the disk")

	errNoData  = errors.New("this node saves nothing: give it a folder in Config.Data")
	errEvicted = errors.New("messages left the log before the disk took them: mend the disk, or raise the limit of retained bytes")
)

// backlogShare of the log is how far the disk may fall behind before Publish waits.
const backlogShare = 8

// dataFolder is the loop's part in saving. Without Config.Data there is none.
type dataFolder struct {
	folder *disk.Folder
	writer *disk.Writer
	found  DiskStatus // at the start

	cursor     journal.Unsaved
	record     journal.Record // reused
	lastOwn    time.Time      // when the last own message was published
	evicted    uint64         // the cursor's, when that was last reported
	ownEvicted uint64         // likewise
	wallAhead  time.Duration  // as the writer was told
	ahead      ahead
}

// ahead is the last own message that was written before it was published.
type ahead struct {
	origin wire.Origin
	seq    uint64
	own    uint64 // its count among all own messages
}

// Saves reports whether the node has a data folder.
func (n *Node) Saves() bool { return n.store != nil }

// Sync returns once every message that this node has accepted is on its disk, and would survive a power cut. So are those
// that it has received, unless the disk is far behind. Calls that wait at the same time share one sync.
//
// The error is ErrNotSaved with its cause, ErrClosed or the context's. It leaves open whether the messages are saved and
// delivered: to repeat one safely, send it with a key. Without Config.Data, Sync always fails.
//
// If the disk fails for so long that messages leave the log unsaved, the calls that wait then get an error, and so does the
// next one. So call Sync right after publishing.
func (n *Node) Sync(ctx context.Context) error {
	if n.store == nil {
		return errNoData
	}
	err := n.store.writer.Wait(ctx, n.outgoing.accepted())
	if err == nil || errors.Is(err, ErrClosed) || err == context.Cause(ctx) {
		return err
	}
	return notSaved(err)
}

func notSaved(cause error) error {
	if cause == errEvicted {
		return fmt.Errorf("%w: %w", ErrNotSaved, cause)
	}
	return fmt.Errorf("%w: %w; %s", ErrNotSaved, cause, disk.Remedy(cause))
}

// accepted is how many messages have been queued since the start.
func (q *outgoing) accepted() uint64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.count
}

// runWriter saves until the loop has ended, and then what is left.
func (n *Node) runWriter() {
	defer n.store.folder.Close()
	drain := func() bool {
		n.after.Lock()
		defer n.after.Unlock()
		return n.handOver()
	}
	n.store.writer.Run(n.stop, drain, ErrClosed)
}

// unsavedAtClose says why the last sync failed.
func (n *Node) unsavedAtClose() error {
	if n.store == nil || n.store.writer.Err() == nil {
		return nil
	}
	return notSaved(n.store.writer.Err())
}

// save runs in each turn: after the links have got what is new, and before the readers do.
func (n *Node) save() {
	s := n.store
	if s == nil {
		return
	}
	n.handOver()
	if s.cursor.Evicted > s.evicted {
		s.evicted = s.cursor.Evicted
		n.warn("messages left the log before the disk took them, so this peer has not saved them: the disk fails, or is too slow for this traffic", "messages", s.evicted)
	}
	if ahead := n.clock.wallAhead(); ahead != s.wallAhead {
		s.wallAhead = ahead
		s.writer.FollowClock(ahead)
	}
	if n.tel != nil {
		n.tel.Broadcast(s.writer.Synced()...)
	}
}

// handOver gives the writer what is not saved yet. It reports whether the batch had no room for all.
func (n *Node) handOver() (more bool) {
	s := n.store
	r := &s.record
	log, self := n.mesh.Log(), n.mesh.Self()
	batch := s.writer.Begin()
	defer batch.End()
	for !batch.Full() && log.NextUnsaved(&s.cursor, r) {
		if r.Origin == self {
			s.lastOwn = r.Published
		}
		if r.Note || r.Origin != s.ahead.origin || r.Seq > s.ahead.seq {
			batch.Add(r)
		}
	}
	if s.cursor.OwnEvicted > s.ownEvicted {
		s.ownEvicted = s.cursor.OwnEvicted
		batch.Lose(errEvicted)
	}
	batch.Covers(s.cursor.Own)
	return batch.Full()
}

// traceSyncs has the writer follow the messages whose publication is traced.
func (n *Node) traceSyncs(events []plumtree.Event) {
	if n.store == nil {
		return
	}
	for i := range events {
		if e := &events[i]; e.Kind == plumtree.Published && e.Origin == n.mesh.Self() {
			later := n.mesh.Next() - 1 - e.Seq
			n.store.writer.Trace(e, n.mesh.Published()-later)
		}
	}
}

// waitsForDisk reports whether the messages that the loop has taken must not be published yet. A disk that fails holds
// nothing up.
func (n *Node) waitsForDisk() bool {
	s := n.store
	if s == nil {
		return false
	}
	if len(n.outgoing.takenKeys) > 0 && !n.writeAhead() {
		return true
	}
	if s.ahead.own > n.mesh.Published() {
		return s.writer.Hold(s.ahead.own)
	}
	behind := n.mesh.Log().UnsavedBytes(&s.cursor) > n.cfg.RetainBytes/backlogShare
	return behind && !n.leaving && s.writer.Err() == nil
}

// wallAhead is how far the wall clock has been set forward since the start, as of the last check.
func (c *clock) wallAhead() time.Duration { return c.drift - time.Duration(c.slept.Load()) }
