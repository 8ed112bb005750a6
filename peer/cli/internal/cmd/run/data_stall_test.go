package run

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestARestoreWithoutProgressNamesTheDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		w := watchRestore(slog.New(slog.NewTextHandler(&log, nil)))
		defer w.timer.Stop()
		for _, pause := range []time.Duration{stalledAfter - 1, stalledAfter - 1, 3 * stalledAfter, 0} {
			w.note(5)
			time.Sleep(pause)
			synctest.Wait()
			if strings.Contains(w.text(), "may hang") != (pause > stalledAfter) {
				t.Errorf("after %v without progress, it is %s", pause, w.text())
			}
		}
		if strings.Count(log.String(), "may hang") != 1 {
			t.Errorf("the log is %q", log.String())
		}
	})
}
