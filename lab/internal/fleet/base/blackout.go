package base

import (
	"context"

	"hearsay/lab/internal/fleet"
)

// halt freezes the peers that are about to lose power. Killing them takes time. A peer that was still running would see the
// other peers' connections close, and would react. If the engine cannot freeze peers, halt does nothing.
func (b *Fleet[R]) halt(ctx context.Context, all []*Place[R]) {
	if b.engine.Can(fleet.Pause) != nil {
		return
	}
	_ = Each(all, len(all), func(p *Place[R]) error { // ignore errors: the kill that follows reports any problem
		if b.IsPaused(p) {
			return nil
		}
		return p.Run.Freeze(ctx)
	})
}
