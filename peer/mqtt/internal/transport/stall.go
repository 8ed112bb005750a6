package transport

import (
	"sync"
	"time"
)

const (
	// StallFor is how long a client may take to read WriteSize bytes. A slower client is disconnected.
	StallFor = time.Minute
	// maxReadingTime limits how long a client may take for the bytes that its TCP has acknowledged.
	// By our measurement, Linux acknowledges more once the program has read up to 128 KiB, or up to
	// a ninth of a larger receive buffer. So this is enough for a buffer of 2.8 MiB.
	maxReadingTime = 5 * StallFor
	// readingMargin is added to that time, for the delay until the next acknowledgement arrives.
	readingMargin = StallFor / 6
	// stallPoll is how often a blocked write checks for progress.
	stallPoll = StallFor / 30
)

// stallWatch detects that a client reads too slowly. The duration of a write does not show that,
// for two reasons. Linux wakes a writer only when a third of the socket's buffer is free. And the
// client's TCP accepts nothing until the client has read a large part of its own buffer. So the
// client gets the time to read the bytes that its TCP has acknowledged.
type stallWatch struct {
	// probe returns the bytes that the client's TCP has acknowledged, or 0 if that is unknown. gone
	// means that the client's host has not answered for StallFor.
	probe   func() (acknowledged uint64, gone bool)
	stalled func()

	mu           sync.Mutex
	timer        *time.Timer
	progressAt   time.Time // when the write began or last made progress; zero while there is none
	acknowledged uint64    // the count at the last poll
	readBy       time.Time // when the slowest allowed client has read those bytes
}

// start notes that a write begins.
func (w *stallWatch) start() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.progressAt = time.Now()
	if w.timer == nil {
		w.timer = time.AfterFunc(stallPoll, w.poll)
	} else {
		w.timer.Reset(stallPoll)
	}
}

// stop notes that the write has ended. It must follow start.
func (w *stallWatch) stop() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.progressAt = time.Time{}
	w.timer.Stop()
}

func (w *stallWatch) poll() {
	if w.hasStalled() {
		w.stalled()
	}
}

// hasStalled checks for progress, and schedules the next poll if the write may continue.
func (w *stallWatch) hasStalled() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.progressAt.IsZero() {
		return false
	}
	now := time.Now()
	count, gone := w.probe()
	if count > w.acknowledged {
		bytes := min(count-w.acknowledged, uint64(maxReadingTime/StallFor)*WriteSize)
		needed := max(w.readBy.Sub(now), 0) + StallFor*time.Duration(bytes)/WriteSize
		w.readBy = now.Add(min(needed, maxReadingTime))
		w.acknowledged = count
		w.progressAt = now
	}
	mayBeReading := !gone && now.Before(w.readBy.Add(readingMargin))
	if !mayBeReading && now.Sub(w.progressAt) >= StallFor {
		return true
	}
	w.timer.Reset(stallPoll)
	return false
}
