package disk

import (
	"time"

	"hearsay/internal/core/log/lack"
	"hearsay/internal/core/segment"
)

// AuditRemedy says what to do about a folder that has lost files.
const AuditRemedy = "restart the peer, so that it fetches the lost data from its neighbors"

// auditSlot passes audits between the event loop and the writer goroutine. An audit checks that no
// file has been deleted from the data folder. The event loop requests it, and the writer stores the
// result. Writer.mu guards it.
type auditSlot struct {
	lack.Audit
	retryAt time.Time // when to repeat a failed audit; zero if the last audit passed
}

// Audit lets the event loop request a check that the data folder still has all its files. If a asks
// for a new check, Audit passes that request to the writer goroutine. It then copies the latest
// result into a. The writer wakes the event loop when it has a new result.
func (w *Writer) Audit(a *lack.Audit) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if a.Wanted > w.audit.Wanted {
		w.audit.Wanted = a.Wanted
		w.signal()
	}
	*a = w.audit.Audit
}

// runAudit checks the files if an audit is due. It returns when to run again, or the zero time if no retry is needed.
func (w *Writer) runAudit(now time.Time) (next time.Time) {
	w.mu.Lock()
	before := w.audit
	w.mu.Unlock()
	if !before.Due() || now.Before(before.retryAt) {
		return before.retryAt
	}
	err := w.saver.Audit(0)
	if err == nil && w.files != nil {
		err = w.files.Audit()
	}
	if err != nil {
		next = now.Add(segment.RetryInterval)
	}
	w.mu.Lock()
	w.audit.Note(before.Wanted, err)
	w.audit.retryAt = next
	w.mu.Unlock()
	if err != nil && before.Err == nil {
		w.log.Error("the data folder has lost files while the peer was running, so the peer cannot accept a handover", "err", err, "remedy", AuditRemedy)
	}
	w.wakeLoop()
	return next
}
