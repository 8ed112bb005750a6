package disk

import (
	"errors"
	"time"
)

// remindEvery is how often the error about a failing disk is logged again.
const remindEvery = 10 * time.Minute

// commit passes the queued records to w.saver, and lets it write and sync whatever is due. It then
// answers the callers that were waiting for those records.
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

// take removes the queued records and returns them as a batch, unless w.saver has no room for more.
// waited reports whether a caller is waiting for a record in this batch or an earlier one, so that
// a sync is needed now.
func (w *Writer) take() (batch []byte, wasFull, waited bool, wallAhead time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, x := range w.suspects {
		w.saver.Recheck(x)
	}
	w.suspects = nil
	if !w.saver.Full() {
		batch, wasFull = w.acks.Take()
	}
	return batch, wasFull, w.acks.Awaited(), w.wallAhead
}

// settle records the result of one write and sync, and answers the callers that were waiting for
// it. It returns the statistics for group commit, whether the event loop must be woken, and the
// error of the previous write.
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
		w.signal() // a batch may be waiting because the saver was full
	}
	traced := w.endTraces(sync)
	return done, w.acks.TakeNews() || wakeLoop || traced || (before == nil) != (err == nil), before
}

// report logs when the disk starts to fail, and when it works again. It also logs a failure to
// delete an old segment, or to update the marker file, whose name records which segments must
// exist.
func (w *Writer) report(now time.Time, before, err error) {
	switch {
	case err != nil && (before == nil || now.Sub(w.logged) >= remindEvery):
		w.logged = now
		w.log.Error("messages cannot be saved, so senders get errors unless a neighbor's disk has theirs; relaying continues, and saving resumes automatically", "cause", "disk-failing", "err", err, "remedy", Remedy(err))
	case err == nil && before != nil:
		w.log.Info("messages are being saved again")
	}
	deleteErr := w.status.DeleteErr // no lock is needed, because only this goroutine writes w.status
	if deleteErr != nil && !w.stalled {
		w.log.Warn("an old segment cannot be deleted, so the data folder grows; let this user delete files there", "err", deleteErr)
	}
	w.stalled = deleteErr != nil
	markErr := w.status.MarkErr
	if markErr != nil && err == nil && !w.unmarked {
		w.log.Warn("the data folder's marker cannot be written, so a deleted segment may go unnoticed; saving continues", "err", markErr, "remedy", Remedy(markErr))
	}
	w.unmarked = markErr != nil
}

// Remedy returns advice for the operator about a disk error.
func Remedy(err error) string {
	if errors.Is(err, errOverdue) {
		return overdueRemedy
	}
	if IsFull(err) {
		return "make room on the disk, or lower --retain-bytes; if it has free space, check its inodes and quotas"
	}
	return "check that the data folder is there and can be written, and look for disk errors in the system's log"
}
