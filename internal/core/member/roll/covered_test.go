package roll

import (
	"testing"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/log/lack"
	"hearsay/internal/core/wire"
)

// No peer deletes a record here, as at a site whose service still runs release 0.12.0.
func TestARunningMachineCoversItsNamesakeWithoutAFolder(t *testing.T) {
	const serviceRun = wire.ID("0123456789abcdef0123456789abcdef")
	running := Record{Addr: "10.0.0.1:49152", Folder: true, FolderID: formatID(1), Run: serviceRun}
	unplaced := running
	unplaced.Addr = "0.0.0.0:49152"
	missing, _ := running.Mark(time.Second, time.Hour)
	for name, test := range map[string]struct {
		service, trial Record
		wantMissing    int
	}{
		"a marked record on the same host": {running, Record{Addr: "10.0.0.1:49153", AwayMS: 1}, 0},
		"a record that is not marked yet":  {running, Record{Addr: "10.0.0.1:49153"}, 0},
		"a record on another host":         {running, Record{Addr: "10.0.0.2:49152", AwayMS: 1}, 1},
		"hosts that are unknown":           {unplaced, Record{Addr: "0.0.0.0:49153", AwayMS: 1}, 1},
		"a namesake with a folder":         {running, Record{Addr: "10.0.0.1:49153", AwayMS: 1, Folder: true, FolderID: formatID(2)}, 1},
		"the service is missing too":       {missing, Record{Addr: "10.0.0.1:49153", AwayMS: 1}, 2},
	} {
		t.Run(name, func(t *testing.T) {
			r, log := newRoster()
			for topic, record := range map[string]Record{Topic("office"): test.trial, namesakeTopic("office", formatID(1)): test.service} {
				log.ValueTable().Offer(0, &values.Arrival{Head: &wire.Head{Topic: topic, Version: 1}, Text: record.Text(), Seq: 1})
			}
			present := Runs{}
			if !test.service.Marked() {
				present[serviceRun] = "office"
				r.LinkUp(start, 1, Neighbor{ID: serviceRun, Name: "office"})
			}
			now := start.Add(time.Minute)
			if got := r.Missing(now, now, present); len(got) != test.wantMissing {
				t.Errorf("missing are %+v, want %d", got, test.wantMissing)
			}
			query := lack.Query{Until: time.Minute, AsOf: time.Minute}
			verdict := r.Judge(now, query)
			for ; verdict.Wait; verdict = r.Judge(now, query) {
				now = now.Add(time.Second)
			}
			if verdict.Cause.IsFault() != (test.wantMissing > 0) {
				t.Errorf("a read ends with %+v", verdict)
			}
		})
	}
}
