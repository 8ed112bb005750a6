package run

import (
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"
)

// stalledAfter is how long a restore may report no progress before the peer suspects its disk. A
// running peer allows a sync as long.
const stalledAfter = 20 * time.Second

// restoreWatch follows the loading of the data folder. Any goroutine may use it.
type restoreWatch struct {
	percent atomic.Int32
	stalled atomic.Bool
	timer   *time.Timer
}

// watchRestore starts a watch. The caller stops its timer when the node has started.
func watchRestore(log *slog.Logger) *restoreWatch {
	w := new(restoreWatch)
	w.timer = time.AfterFunc(stalledAfter, func() {
		w.stalled.Store(true)
		log.Warn("the peer is still "+w.text(), "remedy", "check whether the file system is frozen, or its server is unreachable")
	})
	return w
}

func (w *restoreWatch) note(percent int) {
	w.percent.Store(int32(percent))
	w.stalled.Store(false)
	w.timer.Reset(stalledAfter)
}

func (w *restoreWatch) text() string {
	text := restoreText(int(w.percent.Load()))
	if w.stalled.Load() {
		return fmt.Sprintf("%s, without progress for %v, so its disk may hang", text, stalledAfter)
	}
	return text
}
