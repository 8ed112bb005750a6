package scenario

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/engine"
	"hearsay/peer/node"
)

// ahead is a fleet in real time whose peer 2 counts one delivery more than the lab has heard of, for a while.
type ahead struct {
	*clocked
	until time.Time
}

func (a *ahead) Status(ctx context.Context, peer int) (*node.Status, error) {
	s, err := a.clocked.Status(ctx, peer)
	if err == nil && peer == 2 && time.Now().Before(a.until) {
		s.Messages.Delivered++
	}
	return s, err
}

func TestOnlyALastingDisagreementFails(t *testing.T) {
	for lasts, agree := range map[time.Duration]bool{auditFor / 2: true, time.Hour: false} {
		synctest.Test(t, func(t *testing.T) {
			c := newClocked(t)
			defer func() { _ = c.Close() }()
			sc := mustParse(t, countedStory("  - send: {count: 5}"))
			res := mustRun(t, sc, &engine.Engine{Fleet: &ahead{clocked: c, until: time.Now().Add(lasts)}, Watch: c.watch})
			if v := res.Verdict; v.OK != agree || v.Counters.Agree != agree {
				t.Errorf("after a disagreement of %v: %+v", lasts, v)
			}
		})
	}
}

func TestFiguresMustCountAllThatPeersLack(t *testing.T) {
	for expired, agree := range map[int]bool{0: false, 239: false, 240: true} {
		a := audit{counters: &Counters{Agree: true}, lacking: 240}
		a.checkTotal(quantity.Deliveries{Made: 712, Expired: expired})
		if a.counters.Agree != agree || (len(a.disagreements) == 0) != agree {
			t.Errorf("with %d expired: %+v", expired, a)
		}
	}
}
