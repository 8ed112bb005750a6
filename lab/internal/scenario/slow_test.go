package scenario

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/lab/internal/engine"
	"hearsay/lab/internal/fleet"
	"hearsay/peer/node"
)

// slowEngine is a fleet on a busy machine. Its peers are as quick as ever.
type slowEngine struct {
	*clocked
	prepares time.Duration // before a fault takes effect
	proves   time.Duration // after that, until Do returns
	accepts  time.Duration // before a message is published
	status   func(*node.Status)
}

func (s *slowEngine) Do(ctx context.Context, f fleet.Fault) error {
	time.Sleep(s.prepares)
	defer time.Sleep(s.proves)
	return s.clocked.Do(ctx, f)
}

func (s *slowEngine) Publish(ctx context.Context, peer int, text []byte) (fleet.Published, error) {
	time.Sleep(s.accepts)
	return s.clocked.Publish(ctx, peer, text)
}

func (s *slowEngine) Status(ctx context.Context, peer int) (*node.Status, error) {
	status, err := s.clocked.Status(ctx, peer)
	if err == nil && s.status != nil {
		s.status(status)
	}
	return status, err
}

func (s *slowEngine) run(t *testing.T, story string, progress func(time.Duration, string)) *Result {
	t.Helper()
	s.clocked = newClocked(t)
	defer func() { _ = s.Close() }()
	res, err := Run(t.Context(), mustParse(t, story), &engine.Engine{Fleet: s, Watch: s.watch}, Config{Seed: 1, Progress: progress})
	if err != nil {
		t.Fatal(err)
	}
	if !res.Verdict.OK {
		t.Errorf("the verdict is %+v", res.Verdict.Expectations)
	}
	return res
}

func TestTheEnginesTimeDoesNotCountAgainstTheMesh(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		slow := slowEngine{prepares: 6 * time.Second, proves: 2 * time.Second}
		res := slow.run(t, `
name: Containers start slowly
peers: 5
steps: [wait: meshed, kill: 5, wait: meshed, partition: 1/2, wait: meshed, heal: all, wait: meshed]
expect:
  - meshed: {within: 1s, after: begin}
  - meshed: {within: 1s, after: kill}
  - meshed: {within: 5s, after: partition}
`, nil)
		if heal := res.Marks[3]; heal.Took().Round(time.Second) != slow.prepares || heal.Meshed <= 0 {
			t.Errorf("the heal is not timed from the end of the cut: %+v", heal)
		}
	})
}

func TestABacklogOfTheLabIsNoLoss(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		slow := slowEngine{accepts: 500 * time.Millisecond}
		res := slow.run(t, `
name: The lab cannot keep up
peers: 3
steps: [wait: meshed, send: {from: 1, rate: 20/s}, sleep: 2s, stop: send]
expect: [lost: 0]
`, nil)
		if res.Lasted > 5*time.Second || res.Skipped == 0 {
			t.Errorf("the run lasted %v and skipped %d messages: it went on sending after the stop", res.Lasted, res.Skipped)
		}
	})
}

// Events may show a whole mesh of which the peers, when asked, know no more.
func TestWaitForTheMeshEndsOnlyWhenPeersConfirmIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const started, denied = 1010 * time.Millisecond, 2 * time.Second
		began := time.Now()
		slow := slowEngine{proves: started, status: func(s *node.Status) {
			if since := time.Since(began); since >= started && since < denied {
				s.Links = nil
			}
		}}
		var meshedAt time.Duration
		slow.run(t, "{name: Links come and go, peers: 3, steps: [wait: meshed], expect: [meshed: {within: 5s}]}", func(at time.Duration, text string) {
			if strings.HasPrefix(text, "meshed") {
				meshedAt = at
			}
		})
		if meshedAt.Round(time.Second) < denied {
			t.Errorf("the wait ended after %v, while the peers had no links", meshedAt)
		}
	})
}

func TestARollingRestartIsTimedFromTheLastStart(t *testing.T) {
	res := simulated(t, mustParse(t, "{name: Roll, peers: 4, steps: [wait: meshed, restart: {rolling: true}], expect: [meshed: {within: 5s}]}"), 1)
	if m := res.Marks[1]; m.Meshed <= 0 {
		t.Errorf("the last peer had its links in no time: %+v", m)
	}
}
