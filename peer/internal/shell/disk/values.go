package disk

import (
	"time"

	"hearsay/internal/core/deadline"
	"hearsay/internal/core/kv/valuefile"
	"hearsay/internal/core/segment"
)

// valueSlot passes kept (retained) values from the event loop to the writer goroutine, which saves
// them in their own files. Writer.mu guards it.
type valueSlot struct {
	batch  *valuefile.Batch // the batch that the writer has not taken yet, or nil
	open   bool             // the event loop may add the next batch
	demand valuefile.Demand
	status segment.SaverStatus
}

// SaveValues makes the writer also write the files of kept values. Call it before Run.
func (w *Writer) SaveValues(files *valuefile.Files) {
	w.files = files
	w.values = valueSlot{open: true, demand: files.Demand(), status: files.Status()}
}

// ValueDemand tells the event loop which kept values must be saved next, and whether it may call
// AddValues now.
func (w *Writer) ValueDemand() (valuefile.Demand, bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.values.demand, w.values.open
}

// AddValues queues a batch of values for saving. The writer wakes the event loop when it accepts the next batch.
func (w *Writer) AddValues(batch *valuefile.Batch) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.values.batch = batch
	w.values.open = false
	w.signal()
}

// ValueStatus returns the counters for the files in which kept values are saved.
func (w *Writer) ValueStatus() segment.SaverStatus {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.values.status
}

// commitValues writes the queued batch of values, if there is one. It then updates the result of ValueDemand.
func (w *Writer) commitValues(now time.Time) error {
	if w.files == nil {
		return nil
	}
	w.mu.Lock()
	batch := w.values.batch
	w.values.batch = nil
	wallAhead := w.wallAhead
	w.mu.Unlock()
	if batch != nil {
		w.files.Add(batch)
	}
	err := w.files.Step(now, now.Add(wallAhead))

	w.mu.Lock()
	before := w.values
	w.values.open = before.batch == nil && w.files.Takes()
	w.values.demand = w.files.Demand()
	w.values.status = w.files.Status()
	news := w.values.open && (!before.open || w.values.demand != before.demand)
	w.mu.Unlock()
	if news || err != nil && before.status.Err == nil {
		w.wakeLoop()
	}
	switch {
	case err != nil && before.status.Err == nil:
		w.log.Error("kept values cannot be saved in their files, so old messages that have values stay on the disk; saving resumes automatically", "cause", "disk-failing", "err", err, "remedy", Remedy(err))
	case err == nil && before.status.Err != nil:
		w.log.Info("kept values are being saved again")
	}
	return err
}

// finishValues saves all remaining values after the event loop has ended. feed must add the next batch, and report whether there
// was one.
func (w *Writer) finishValues(feed func() bool) {
	if w.files == nil {
		return
	}
	now := w.now()
	if w.files.Status().Err != nil {
		now = now.Add(segment.RetryInterval) // make the final attempt without waiting for the retry interval
	}
	for more := true; more; {
		more = w.commitValues(now) == nil && feed()
	}
	w.files.Stop()
}

// deadline returns when the log's saver or the values' saver must next run. The zero time means never.
func (w *Writer) deadline() time.Time {
	at := w.saver.Deadline()
	if w.files == nil {
		return at
	}
	return deadline.Earlier(at, w.files.Deadline())
}
