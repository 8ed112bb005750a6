package disk

import (
	"fmt"
	"log/slog"
	"sync"
	"time"
)

// overdueAfter is how long one round of writes and syncs may take before the disk counts as failing.
// It is twice the ten seconds for which a backup on Windows may freeze a file system.
const overdueAfter = 20 * time.Second

var errOverdue = fmt.Errorf("the disk hangs: a write or a sync has not finished within %v", overdueAfter)

const overdueRemedy = "check whether a backup has left the file system frozen, or its server is unreachable, and look for disk errors in the system's log"

// watchdog notices a disk that hangs. Such a disk returns no error, and it blocks the writer
// goroutine, which therefore cannot report it.
type watchdog struct {
	log *slog.Logger

	mu        sync.Mutex
	busySince time.Time   // when the current round began; zero between rounds
	timer     *time.Timer // runs the next check, and serves many rounds; nil if no check is scheduled
	overdue   bool        // the current round has lasted for overdueAfter
}

// begin records that the writer starts to use the disk.
func (d *watchdog) begin() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.busySince = time.Now()
	if d.timer == nil {
		d.timer = time.AfterFunc(overdueAfter, d.check)
	}
}

// end records that the disk has answered.
func (d *watchdog) end() {
	d.mu.Lock()
	began := d.busySince
	wasOverdue := d.overdue
	d.busySince = time.Time{}
	d.overdue = false
	d.mu.Unlock()
	if wasOverdue {
		d.log.Info("the disk answers again", "after", time.Since(began).Round(time.Second))
	}
}

// stop ends the last round, and cancels the next check.
func (d *watchdog) stop() {
	d.end()
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.timer != nil {
		d.timer.Stop()
	}
}

// check logs without holding the lock, because the log may be on the same disk.
func (d *watchdog) check() {
	if d.becomesOverdue() {
		d.log.Error("messages cannot be saved, so senders wait; relaying continues, and saving resumes automatically",
			"cause", "disk-failing", "err", errOverdue, "remedy", overdueRemedy)
	}
}

// becomesOverdue marks the current round as overdue, or schedules a check for when it will be.
func (d *watchdog) becomesOverdue() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	busy := !d.busySince.IsZero()
	if left := overdueAfter - time.Since(d.busySince); busy && left > 0 {
		d.timer.Reset(left)
		return false
	}
	d.timer = nil
	d.overdue = busy
	return busy
}

func (d *watchdog) isOverdue() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.overdue
}
