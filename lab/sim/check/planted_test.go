//go:build planted

package check

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"hearsay/internal/nightly"
	"hearsay/peer/planted"
)

// within is how many schedules may pass until a planted bug is found.
const within = 2000

// tooRare are the bugs that need more than random schedules often have. TestPlantedBugsInKeptSchedules finds them.
var tooRare = map[planted.Bug]bool{
	planted.SilentForgetting: true, planted.SilentCrowding: true, planted.WaitWithoutLimit: true, planted.IgnoreJumps: true,
	planted.TrustDisks: true, planted.AckFailedWrite: true, planted.NeverMix: true,
	planted.NeverCopy: true, planted.OvertakeLog: true, planted.DeleteUnsavedValues: true,
}

// TestPlantedBugs plants each bug in turn, and wants it found. What is never found was not looked for.
//
//	go test -tags planted ./lab/sim/check -run Planted -v
func TestPlantedBugs(t *testing.T) {
	nightly.Only(t)
	defer planted.Plant(planted.None)
	if len(planted.All()) < 12 {
		t.Errorf("only %d bugs are planted", len(planted.All()))
	}
	for _, info := range planted.All() {
		if tooRare[info.Bug] {
			continue
		}
		planted.Plant(info.Bug)
		var first *Found
		tried := uint64(0)
		s := Search{From: 1, Seeds: within, Least: 6, Most: 12, Parallel: runtime.NumCPU()}
		s.Tell = func(r *Result) { tried = r.Seeds }
		s.Enough = 1
		if r := s.Run(); len(r.Found) > 0 {
			first = &r.Found[0]
		}
		if first == nil {
			t.Errorf("%s is not found within %d schedules: %s", info.Name, within, info.What)
			continue
		}
		t.Logf("%-16s found by %-11s after %4d schedules, in seed %d: %s", info.Name, first.Violation.Rule, tried, first.Seed, info.What)
	}
}

// Each schedule that is kept for a fault of the contract fails when that fault is back.
func TestPlantedBugsInKeptSchedules(t *testing.T) {
	defer planted.Plant(planted.None)
	for _, c := range []struct {
		bug        planted.Bug
		file, rule string
	}{
		{planted.TrustShortLived, "jobs_take_each_other_for_the_mesh", "vanished"},
		{planted.TrustShortLived, "last_job_to_leave", "vanished"},
		{planted.WaitWithoutLimit, "waited_for_an_hour", "silent"},
		{planted.DropBeyondHole, "waited_for_an_hour", "unkept"},
		{planted.TrustPosition, "resumed_after_all_peers_restarted", "silent"},
		{planted.TrustWallClock, "resumed_with_the_clock_behind", "silent"},
		{planted.TrustWallClock, "position_from_a_clock_ahead", "silent"},
		{planted.IgnoreGone, "resumed_after_the_retention", "silent"},
		{planted.SilentCrowding, "more_publishers_than_a_position_names", "silent"},
		{planted.SilentForgetting, "more_publishers_than_the_table_holds", "silent"},
		{planted.NeverMix, "halves_with_one_link", "thin"},
		{planted.ForgetAnnounced, "announced_and_dead", "silent"},
		{planted.HistoryFromNow, "history_asked_for_late", "silent"},
		{planted.AckBeforeSync, "blackout_of_a_lone_peer", "unsaved"},
		{planted.AckFailedWrite, "blackout_with_a_full_disk", "unsaved"},
		{planted.IgnoreJumps, "blackout_and_a_clock_ahead", "durable"},
		{planted.TrustDisks, "blackout_of_peers_without_disks", "silent"},
		{planted.TrustDisks, "blackout_and_the_last_record_damaged", "silent"},
		{planted.NeverAsk, "value_older_than_the_logs", "disagree"},
		{planted.CompleteTooEarly, "values_in_several_slices", "partial"},
		{planted.OvertakeLog, "series_of_values_in_a_partition", "overtaken"},
		{planted.DeleteUnsavedValues, "value_outlives_its_segment", "reverted"},
		{planted.NeverCopy, "value_for_an_older_peer", "disagree"},
		{planted.ForgetDeletions, "deleted_while_a_peer_was_away", "reverted"},
		{planted.LaneToAll, "chatter_beside_an_older_peer", "frame"},
		{planted.IgnoreTransit, "expired_in_a_paused_peer", "expired"},
	} {
		text, err := os.ReadFile(filepath.Join("testdata", "found", c.file+".txt"))
		if err != nil {
			t.Fatal(err)
		}
		s, err := Parse(string(text))
		if err != nil {
			t.Fatal(err)
		}
		planted.Plant(c.bug)
		if v := s.Run(Options{}).Violation; v == nil || v.Rule != c.rule {
			t.Errorf("with %v, %s breaks %v, want %s", c.bug, c.file, v, c.rule)
		}
	}
}

// TestShrink makes what a planted bug breaks smaller, and wants the same promise broken by it.
func TestShrink(t *testing.T) {
	defer planted.Plant(planted.None)
	planted.Plant(planted.DeliverTwice)
	s := Search{From: 1, Seeds: within, Least: 6, Most: 12, Parallel: 1, Enough: 1}
	r := s.Run()
	if len(r.Found) == 0 {
		t.Fatal("it is not found")
	}
	f := r.Found[0]
	small := Shrink(f.Schedule, f.Violation.Rule, nil)
	o := small.Run(Options{})
	if o.Violation == nil || o.Violation.Rule != f.Violation.Rule {
		t.Errorf("the smaller schedule breaks %v, and not %v", o.Violation, f.Violation)
	}
	// Three peers that send one message are enough.
	if len(small.Steps) > 8 || len(small.Steps) >= len(f.Schedule.Steps) {
		t.Errorf("%d steps of %d are left:\n%s", len(small.Steps), len(f.Schedule.Steps), small)
	}
	again, err := Parse(small.String())
	if err != nil {
		t.Fatal(err)
	}
	if a := again.Run(Options{}); a.Violation == nil || a.Digest != o.Digest {
		t.Errorf("read again from its text it is another run: %v", a.Violation)
	}
}
