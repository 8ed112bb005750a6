package transport

import (
	"net"
	"sync"
	"time"

	"hearsay/peer/internal/sys/tcp"
)

const (
	// StallFor is how long a client may accept nothing while bytes wait for it. It is then
	// disconnected.
	StallFor = time.Minute
	// stallPoll is how often a blocked write checks for progress.
	stallPoll = StallFor / 30
)

// stallWatch detects that a write makes no progress. A write deadline cannot do that, because Linux
// wakes a writer only when a third of the socket's buffer is free, which can be megabytes. So bytes
// that the remote host's TCP acknowledges count as progress too.
type stallWatch struct {
	socket  net.Conn
	stalled func()

	mu           sync.Mutex
	timer        *time.Timer
	progressAt   time.Time // zero while there is no write
	acknowledged uint64    // the count at the last poll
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
	if count := tcp.Acknowledged(w.socket); count > w.acknowledged {
		w.acknowledged = count
		w.progressAt = time.Now()
	}
	if time.Since(w.progressAt) >= StallFor {
		return true
	}
	w.timer.Reset(stallPoll)
	return false
}
