package scenario

import (
	"context"
	"strings"
	"testing"

	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/fleet/simfleet"
)

const jobsAndAKill = `work: {at: [1, 2]}, send: {from: 3, rate: 10/s, count: 40}, sleep: 2900ms, kill: 1`

func TestAStandbyRepeatsAboutASecondOfAKilledWorker(t *testing.T) {
	res := sketch{steps: jobsAndAKill, expect: "skipped: 0, repeated: 10"}.run(t, 1, nil)
	wantHolds(t, res)
	if a := res.Verdict.Work; a.Jobs != 40 || a.Handled != 40 || a.Repeated == 0 {
		t.Errorf("the verdict has %+v", a)
	}
	wantFails(t, sketch{steps: jobsAndAKill, expect: "repeated: 0"}.run(t, 1, nil), "repeated", "of 40 jobs")
}

func TestWorkersThatStopAndReturnRepeatNothing(t *testing.T) {
	const steps = `work: {at: [1, 2, 3], share: true}, send: {from: 4, rate: 10/s, count: 70}, sleep: 2s, stop: 1, sleep: 2s, start: 1`
	wantHolds(t, sketch{steps: steps, expect: "skipped: 0, repeated: 0"}.run(t, 1, nil))
}

// careless is a fleet whose workers get another message in place of the seventh of a publisher.
type careless struct{ *simfleet.Fleet }

func (f careless) Read(ctx context.Context, peer int, c fleet.Cursor) (*fleet.Batch, error) {
	jobs, err := f.Fleet.Read(ctx, peer, c)
	for i := 0; err == nil && i < len(jobs.Messages); i++ {
		if m := &jobs.Messages[i]; m.Seq == 7 {
			m.ID += "0"
		}
	}
	return jobs, err
}

func TestAJobThatNoWorkerGetsIsSkipped(t *testing.T) {
	res := sketch{steps: jobsAndAKill, expect: "skipped: 0"}.run(t, 1, func(f *simfleet.Fleet) fleet.Fleet { return careless{f} })
	wantFails(t, res, "skipped", "1 (handled 39 of 40; missed 0, gaps 0): no worker has handled number 7 of peer-3")
}

func TestMistakesAboutWorkersAreNamed(t *testing.T) {
	for want, s := range map[string]sketch{
		"no step starts workers":    {steps: "send: {from: 1, count: 1}", expect: "skipped: 0"},
		"by their numbers":          {steps: "work: {at: [1, root]}"},
		"there is no peer 9":        {steps: "work: {at: 9}"},
		`work has no "at"`:          {steps: "work: {share: true}"},
		"a scenario has one group,": {steps: "work: {at: 1}, work: {at: 2, share: true}"},
	} {
		if _, err := s.parse(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: want %q, got %v", s.steps, want, err)
		}
	}
}
