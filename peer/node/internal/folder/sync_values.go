package folder

import (
	"context"
	"time"

	"hearsay/peer/internal/shell/loop"
	"hearsay/peer/internal/shell/sending"
)

// SyncValues saves the kept values without the usual delay, and waits until all that the table has now are on disk.
// Concurrent calls share a sync. It returns nil if the node has no data folder. It must not run on the event loop.
func (f *Folder) SyncValues(ctx context.Context) error {
	if f == nil {
		return nil
	}
	done := make(chan error, 1)
	err := f.shell.Call(ctx, func(time.Time) {
		if f.valueWaiters == nil {
			f.valueWaiters = map[chan error]uint64{}
		}
		log := f.shell.Mesh.Log()
		revision := log.ValueTable().Revision()
		f.valueWaiters[done] = revision
		log.ValueFeeder().Has(revision) // This makes the changes due in this turn.
	})
	if err != nil {
		return err
	}
	select {
	case err := <-done:
		return err
	case <-f.shell.Done():
		return loop.ErrClosed
	case <-ctx.Done():
		f.shell.Tell(func(time.Time) { delete(f.valueWaiters, done) })
		return context.Cause(ctx)
	}
}

// answerValueWaiters ends the calls of SyncValues whose values are on disk. While the disk fails, it ends all calls.
func (f *Folder) answerValueWaiters() {
	if len(f.valueWaiters) == 0 {
		return
	}
	failure := f.writer.ValueStatus().Err
	for done, revision := range f.valueWaiters {
		switch {
		case f.shell.Mesh.Log().ValueFeeder().Has(revision):
			done <- nil
		case failure != nil:
			done <- sending.NotSaved(failure)
		default:
			continue
		}
		delete(f.valueWaiters, done)
	}
}
