package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"hearsay/internal/quantity"
	"hearsay/internal/units"
	"hearsay/lab/internal/fleet"
)

// maxFor bounds how long a churn or a blackout lasts.
const maxFor = 24 * time.Hour

// readLength parses the duration of a fault.
func readLength(text string) (time.Duration, error) {
	d, err := units.ParseDuration(text)
	if err != nil || d <= 0 || d > maxFor {
		return 0, Misused(errors.New(quantity.Quote(text, 40) + " is not a duration: write it as 60s or 5m (up to a day)"))
	}
	return d, nil
}

// blackout simulates a power failure. It restarts the peers after the given length of time, or as soon as ctx is cancelled.
func (s *Server) blackout(ctx context.Context, a *action, cut fleet.Fault, length string) error {
	dark, err := readLength(cmp.Or(length, fleet.BlackoutFor.String()))
	if err != nil {
		return err
	}
	f := s.cfg.Fleet
	cutErr := f.Do(s.ctx, cut)
	begun := f.Now()
	if cutErr == nil {
		_ = f.Sleep(ctx, dark) // cancellation only restores the power early
	}
	a.said = describeBlackout(f, cut.Peers, f.Now().Sub(begun))
	if start := a.fault.StillDown(f.Peers()); len(start.Peers) > 0 {
		s.sayTrace(cut)
		a.fault = start
		err = f.Do(s.ctx, start)
	} else {
		a.fault = cut // a user has already restarted all the peers
	}
	a.number = s.numberOf(a.fault)
	return errors.Join(cutErr, err)
}

func describeBlackout(f fleet.Fleet, peers []int, dark time.Duration) string {
	how := "started again"
	if fleet.Saves(f) {
		how = "started again from disk"
	}
	return fmt.Sprintf("%s lost power for %s, and %s", names(f.Peers(), peers), quantity.Time(dark), how)
}
