package cli

import (
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/internal/core/doctor"
	"hearsay/peer/node"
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

func TestTheDoctorBelievesAPeerWhoseDiskFails(t *testing.T) {
	socket := doctor.Path{Flag: "socket", Path: "s"}
	warnings := []node.Warning{{Cause: "clock-offset"}, {Cause: "disk-failing", Text: "it hangs", Remedy: "thaw it"}}
	got := withDiskFailure([]doctor.Path{socket, {Flag: "data", Path: "d"}}, warnings)
	if want := []doctor.Path{socket, {Failure: "it hangs", Remedy: "thaw it"}}; !slices.Equal(got, want) {
		t.Errorf("the paths are %+v, want %+v", got, want)
	}
}
