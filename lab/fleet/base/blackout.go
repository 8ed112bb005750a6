package base

import (
	"context"

	"hearsay/lab/fleet"
)

// halt freezes peers that are about to lose their power. Kills take their time, and a peer that still ran would see the
// others' connections close, and act on that. Where peers cannot be frozen, they are only killed.
func (b *Fleet[R]) halt(ctx context.Context, all []*Place[R]) {
	if b.engine.Can(fleet.Pause) != nil {
		return
	}
	_ = Each(all, len(all), func(p *Place[R]) error { // the kill that follows reports what is wrong with a peer
		if b.IsPaused(p) {
			return nil
		}
		return p.Run.Freeze(ctx)
	})
}
