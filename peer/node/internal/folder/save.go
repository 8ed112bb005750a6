package folder

import (
	"context"
	"errors"

	"hearsay/internal/outbox"
	"hearsay/peer/internal/loop"
	"hearsay/peer/internal/sending"
	"hearsay/peer/plumtree"
)

// Start runs the writer, which takes its records from the outbox. It is called before the loop's first turn.
func (f *Folder) Start(unsaved sending.Unsaved) {
	if f == nil {
		return
	}
	f.unsaved = unsaved
	f.shell.Go(f.runWriter)
}

// runWriter saves until the loop has ended, and then what is left.
func (f *Folder) runWriter() {
	defer f.dir.Close()
	defer f.fetcher.Close()
	drain := func() (more bool) {
		f.shell.AfterEnd(func() { more = f.unsaved.Save() })
		return more
	}
	drainValues := func() (more bool) {
		f.shell.AfterEnd(func() { more = f.saveValues(true) })
		return more
	}
	f.writer.Run(f.shell.Done(), drain, drainValues, loop.ErrClosed)
}

// LastSyncError says why the last sync failed. Call it once the loop has stopped.
func (f *Folder) LastSyncError() error {
	if f == nil || f.writer.Err() == nil {
		return nil
	}
	return sending.NotSaved(f.writer.Err())
}

// Save runs in each turn: after the links have got what is new, and before the readers do.
func (f *Folder) Save() {
	if f == nil {
		return
	}
	f.unsaved.Save()
	f.setBrake()
	f.saveValues(false)
	if audit := &f.shell.Mesh.Log().Saving().Audit; audit.Due() {
		f.writer.Audit(audit)
	}
	if f.unsaved.Skipped() > f.warnedSkipped {
		f.warnedSkipped = f.unsaved.Skipped()
		f.shell.Warn(f.whyUnsaved(), "messages", f.warnedSkipped)
	}
	if ahead := f.shell.Clock.WallAhead(); ahead != f.wallAhead {
		f.wallAhead = ahead
		f.writer.FollowClock(ahead)
	}
	if f.cfg.Synced != nil {
		f.cfg.Synced(f.writer.Synced()...)
	}
}

// whyUnsaved is what the log says of messages that were evicted before they were saved.
func (f *Folder) whyUnsaved() string {
	before := f.warnedNoRoom
	f.warnedNoRoom = f.shell.NoRoom()
	if f.warnedNoRoom > before {
		return "old messages came late, and this peer has not saved them, since the log had no room for them beside newer ones: raise --retain-bytes"
	}
	return "messages left the log before the disk took them, so this peer has not saved them: the disk fails, or is too slow for this traffic"
}

// TraceSyncs has the writer follow the messages whose publication is traced.
func (f *Folder) TraceSyncs(events []plumtree.Event) {
	if f == nil {
		return
	}
	for i := range events {
		if e := &events[i]; e.Kind == plumtree.Published && e.Origin == f.shell.Mesh.Self() {
			later := f.shell.Mesh.Next() - 1 - e.Seq
			f.writer.Trace(e, f.shell.Mesh.Published()-later)
		}
	}
}

// brakeShare of what memory may hold is how far the disk may be behind before links wait for it.
const brakeShare = 16

func (f *Folder) setBrake() {
	if f.unsaved.Unsaved() <= f.cfg.MemoryBytes/brakeShare {
		f.brake.Set(false, 0)
		return
	}
	status := f.writer.Status()
	f.brake.Set(status.Err == nil, status.Syncs)
}

// Sync returns once the messages are synced, and all records that the writer had before. It needs a folder.
func (f *Folder) Sync(ctx context.Context, messages []outbox.Span) error {
	err := f.writer.Wait(ctx, messages)
	if err == nil || errors.Is(err, loop.ErrClosed) || err == context.Cause(ctx) {
		return err
	}
	return sending.NotSaved(err)
}
