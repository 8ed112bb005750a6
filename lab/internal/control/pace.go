package control

import (
	"context"
	"time"

	"hearsay/lab/internal/fleet"
)

// slowedNote is appended to the report of an action while the simulator is paused or slowed down. The action's result may then
// take hours.
const slowedNote = " The simulator is paused or slowed down, so the result is not known yet."

func (s *Server) whySlowed() string {
	if s.ofNodes() {
		return " The network is paused or slowed down, so the result is not known yet."
	}
	return slowedNote
}

func (s *Server) slowed() bool {
	pace, _ := fleet.PaceOf(s.cfg.Fleet)
	return pace.Slowed()
}

// withFleetTimeout is like context.WithTimeout, but uses the fleet's clock, which may be paused or slowed down.
func (s *Server) withFleetTimeout(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	if _, paced := fleet.PaceOf(s.cfg.Fleet); !paced {
		return context.WithTimeout(ctx, d)
	}
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		_ = s.cfg.Fleet.Sleep(ctx, d) // cancel the context however the sleep ends
		cancel()
	}()
	return ctx, cancel
}
