package disk

import (
	"time"

	"hearsay/internal/segment"
	"hearsay/peer/internal/valuefile"
)

// valueSlot is where the loop and the writer hand each other what concerns the files of values. Writer.mu guards it.
type valueSlot struct {
	batch  *valuefile.Batch // that the writer has yet to take
	open   bool             // the loop may add the next
	demand valuefile.Demand
	status segment.SaverStatus
}

// SaveValues has the writer drive the files of values too. It is called before Run.
func (w *Writer) SaveValues(files *valuefile.Files) {
	w.files = files
	w.values = valueSlot{open: true, demand: files.Demand(), status: files.Status()}
}

// ValueDemand returns what the files of values want, and whether they take a batch now.
func (w *Writer) ValueDemand() (valuefile.Demand, bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.values.demand, w.values.open
}

// AddValues hands over a batch. The loop is woken when it may add the next.
func (w *Writer) AddValues(batch *valuefile.Batch) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.values.batch = batch
	w.values.open = false
	w.signal()
}

// ValueStatus returns a copy of the counters of the files of values.
func (w *Writer) ValueStatus() segment.SaverStatus {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.values.status
}

// commitValues writes the batch, if there is one, and tells the loop what the files want next.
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
	if news {
		w.wakeLoop()
	}
	switch {
	case err != nil && before.status.Err == nil:
		w.log.Error("kept values cannot be saved in their files, so old messages that have values stay on the disk; saving resumes by itself", "err", err, "remedy", Remedy(err))
	case err == nil && before.status.Err != nil:
		w.log.Info("kept values are being saved again")
	}
	return err
}

// finishValues saves all values of a peer whose loop has ended. Feed adds the next batch, and reports whether there was one.
func (w *Writer) finishValues(feed func() bool) {
	if w.files == nil {
		return
	}
	now := w.now()
	if w.files.Status().Err != nil {
		now = now.Add(segment.RetryInterval) // the last try does not wait for its time
	}
	for more := true; more; {
		more = w.commitValues(now) == nil && feed()
	}
	w.files.Stop()
}

// deadline is when a saver must step next. The zero time means never.
func (w *Writer) deadline() time.Time {
	at := w.saver.Deadline()
	if w.files == nil {
		return at
	}
	return sooner(at, w.files.Deadline())
}

// sooner is the earlier of two deadlines. The zero time means never.
func sooner(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}
