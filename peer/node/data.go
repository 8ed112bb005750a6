package node

import (
	"errors"
	"sync"
	"time"

	"hearsay/internal/segment"
	"hearsay/peer/internal/disk"
	"hearsay/peer/internal/sending"
	"hearsay/peer/journal"
	"hearsay/peer/plumtree"
)

var (
	// ErrNotSaved is for a message that is not known to be on the disk. It comes with the cause. From Sync and SyncMessages it
	// means that the message may be delivered all the same; from Send and PublishOnce that it was not accepted.
	ErrNotSaved = sending.ErrNotSaved

	errNoData = errors.New("this node saves nothing: give it a folder in Config.Data")
)

// dataFolder is the loop's part in saving. Without Config.Data there is none.
type dataFolder struct {
	folder *disk.Folder
	writer *disk.Writer
	found  DiskStatus // at the start
	most   int64      // bytes that the folder keeps while its disk has room

	fetcher *disk.Fetcher
	mu      sync.Mutex       // for fetched
	fetched []*journal.Fetch // that have run, and that the log has yet to get
	catalog *segment.Catalog // as the log knows it
	damaged int64            // the bytes and segments of which the log has been told
	pages   uint64

	evicted   uint64        // Outbox.Skipped, when that was last reported
	noRoom    uint64        // Shell.NoRoom, at that time
	wallAhead time.Duration // as the writer was told
	valuesDue time.Time     // when the files of values get the next changes; zero if that is not planned
}

// Saves reports whether the node has a data folder.
func (n *Node) Saves() bool { return n.store != nil }

// runWriter saves until the loop has ended, and then what is left.
func (n *Node) runWriter() {
	defer n.store.folder.Close()
	defer n.store.fetcher.Close()
	drain := func() (more bool) {
		n.shell.AfterEnd(func() { more = n.sender.Unsaved().Save() })
		return more
	}
	drainValues := func() (more bool) {
		n.shell.AfterEnd(func() { more = n.saveValues(true) })
		return more
	}
	n.store.writer.Run(n.shell.Done(), drain, drainValues, ErrClosed)
}

// unsavedAtClose says why the last sync failed.
func (n *Node) unsavedAtClose() error {
	if n.store == nil || n.store.writer.Err() == nil {
		return nil
	}
	return sending.NotSaved(n.store.writer.Err())
}

// whyUnsaved is what the log says of messages that were evicted before they were saved.
func (n *Node) whyUnsaved() string {
	s := n.store
	before := s.noRoom
	s.noRoom = n.shell.NoRoom()
	if s.noRoom > before {
		return "old messages came late, and this peer has not saved them, since the log had no room for them beside newer ones: raise --retain-bytes"
	}
	return "messages left the log before the disk took them, so this peer has not saved them: the disk fails, or is too slow for this traffic"
}

// save runs in each turn: after the links have got what is new, and before the readers do.
func (n *Node) save() {
	s := n.store
	if s == nil {
		return
	}
	n.sender.Unsaved().Save()
	n.setBrake()
	n.saveValues(false)
	if n.sender.Unsaved().Skipped() > s.evicted {
		s.evicted = n.sender.Unsaved().Skipped()
		n.shell.Warn(n.whyUnsaved(), "messages", s.evicted)
	}
	if ahead := n.shell.Clock.WallAhead(); ahead != s.wallAhead {
		s.wallAhead = ahead
		s.writer.FollowClock(ahead)
	}
	if n.tel != nil {
		n.tel.Broadcast(s.writer.Synced()...)
	}
}

// traceSyncs has the writer follow the messages whose publication is traced.
func (n *Node) traceSyncs(events []plumtree.Event) {
	if n.store == nil {
		return
	}
	for i := range events {
		if e := &events[i]; e.Kind == plumtree.Published && e.Origin == n.shell.Mesh.Self() {
			later := n.shell.Mesh.Next() - 1 - e.Seq
			n.store.writer.Trace(e, n.shell.Mesh.Published()-later)
		}
	}
}
