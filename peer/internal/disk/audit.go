package disk

import (
	"time"

	"hearsay/internal/lack"
	"hearsay/internal/segment"
)

// AuditRemedy says what to do about a folder that has lost files.
const AuditRemedy = "restart the peer, so that it fetches the lost data from its neighbors"

// auditSlot is where the loop asks the writer to check that the folder still has its files. Writer.mu guards it.
type auditSlot struct {
	lack.Audit
	retryAt time.Time // when a failed audit is repeated; zero if the last one has passed
}

// Audit passes the loop's wish for an audit to the writer, and the writer's last result to the loop. The loop is woken for a new result.
func (w *Writer) Audit(a *lack.Audit) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if a.Wanted > w.audit.Wanted {
		w.audit.Wanted = a.Wanted
		w.signal()
	}
	*a = w.audit.Audit
}

// runAudit checks the files if that is due, and returns when it is due again. The zero time means never.
func (w *Writer) runAudit(now time.Time) (next time.Time) {
	w.mu.Lock()
	before := w.audit
	w.mu.Unlock()
	if !before.Due() || now.Before(before.retryAt) {
		return before.retryAt
	}
	err := segment.Audit(w.saver, 0)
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
		w.log.Error("the data folder has lost files while the peer was running, so the peer takes no handover", "err", err, "remedy", AuditRemedy)
	}
	w.wakeLoop()
	return next
}
