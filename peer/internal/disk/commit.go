package disk

import (
	"time"

	"hearsay/internal/segment"
)

// remindEvery is how often the log repeats that the disk fails.
const remindEvery = 10 * time.Minute

// commit gives the batch to the saver, lets it write, and tells those who wait what has come of it.
func (w *Writer) commit(now time.Time, urgent bool) round {
	batch, wasFull, waited, wallAhead := w.take()
	if wasFull {
		w.wakeLoop()
	}
	w.saver.Add(batch)
	w.saver.FollowClock(now, now.Add(wallAhead))
	err := w.saver.Step(now, waited || urgent)
	sync := Sync{Start: now, End: w.now(), waited: waited}
	done, wake, before := w.settle(sync, err)
	if w.passCatalog() || wake {
		w.wakeLoop()
	}
	w.report(now, before, err)
	return done
}

// take takes the batch, unless the saver has no room. It reports whether somebody waits for what the saver then has.
func (w *Writer) take() (batch []byte, wasFull, waited bool, wallAhead time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, x := range w.suspects {
		segment.Recheck(w.saver, x)
	}
	w.suspects = nil
	if !w.saver.Full() {
		batch, wasFull = w.acks.Take()
	}
	return batch, wasFull, w.acks.Awaited(), w.wallAhead
}

// settle notes the outcome of a step. It returns what that was to the waiters, whether the loop should be woken, and the
// error of the step before.
func (w *Writer) settle(sync Sync, err error) (done round, wakeLoop bool, before error) {
	status := w.saver.Status()
	w.mu.Lock()
	defer w.mu.Unlock()
	before = w.status.Err
	if status.Syncs > w.status.Syncs {
		w.status.SyncTime += sync.End.Sub(sync.Start)
	}
	w.status.SaverStatus = status
	wasHolding := w.acks.Holding()
	done = round{callers: w.acks.Waiters(), took: sync.End.Sub(sync.Start)}
	done.answered = w.acks.Settle(w.saver, err)
	if wasHolding && !w.acks.Holding() {
		w.heldSync = sync
		wakeLoop = true
	}
	if before != nil && err == nil {
		w.signal() // the batch may have waited for room
	}
	traced := w.endTraces(sync)
	return done, w.acks.TakeNews() || wakeLoop || traced || (before == nil) != (err == nil), before
}

// report logs when the disk begins to fail, and when it works again.
func (w *Writer) report(now time.Time, before, err error) {
	switch {
	case err != nil && (before == nil || now.Sub(w.logged) >= remindEvery):
		w.logged = now
		w.log.Error("messages cannot be saved, so senders get errors unless a neighbor's disk has theirs; relaying goes on, and saving resumes by itself", "err", err, "remedy", Remedy(err))
	case err == nil && before != nil:
		w.log.Info("messages are being saved again")
	}
	deleteErr := w.status.DeleteErr // only this goroutine writes it
	if deleteErr != nil && !w.stalled {
		w.log.Warn("an old segment cannot be deleted, so the data folder grows; let this user delete files there", "err", deleteErr)
	}
	w.stalled = deleteErr != nil
	markErr := w.status.MarkErr
	if markErr != nil && err == nil && !w.unmarked {
		w.log.Warn("the data folder's marker cannot be written, so a deleted segment may go unnoticed; saving goes on", "err", markErr, "remedy", Remedy(markErr))
	}
	w.unmarked = markErr != nil
}

// Remedy says what to do about an error of the disk.
func Remedy(err error) string {
	if IsFull(err) {
		return "make room on the disk, or lower --retain-bytes"
	}
	return "check that the data folder is there and can be written, and look for disk errors in the system's log"
}
