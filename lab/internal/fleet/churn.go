package fleet

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"hearsay/internal/quantity"
)

// Churn kills random peers, and starts each again after a while. It leaves two alive: one alone would keep nothing for the others.
type Churn struct {
	Rate  quantity.Rate
	For   time.Duration
	Peers []int          // those that may be killed; nil is all
	Down  quantity.Range // how long a peer stays dead; 1 to 3 seconds by default: from a quick supervisor to a slow boot
}

const churnLeaves = 2

type again struct {
	peer int
	at   time.Time
}

// Run returns once all that it killed run again, even if it fails or ctx ends earlier. Until lets time pass; made is told of
// each fault.
func (c Churn) Run(ctx context.Context, f Fleet, rng *rand.Rand, until func(context.Context, time.Time) error, made func(Fault)) error {
	if c.Down == (quantity.Range{}) {
		c.Down = quantity.Range{Min: time.Second, Max: 3 * time.Second}
	}
	do := func(fault Fault) error {
		err := f.Do(context.WithoutCancel(ctx), fault)
		if err == nil {
			made(fault)
		}
		return err
	}
	var dead []again // the first to start first
	defer func() {
		for _, d := range dead {
			do(Of(Start, d.peer))
		}
	}()
	end, kill := f.Now().Add(c.For), f.Now().Add(c.Rate.Gap())
	for kill.Before(end) || len(dead) > 0 {
		next := kill
		if len(dead) > 0 && (dead[0].at.Before(next) || !kill.Before(end)) {
			next = dead[0].at
		}
		if err := until(ctx, next); err != nil {
			return err
		}
		for now := f.Now(); len(dead) > 0 && !dead[0].at.After(now); dead = dead[1:] {
			err := do(Of(Start, dead[0].peer))
			if p, _ := Find(f.Peers(), dead[0].peer); err != nil && !p.Alive { // a user may have started it
				return err
			}
		}
		if now := f.Now(); !now.Before(kill) && kill.Before(end) {
			// What an engine cannot do so fast is not made good for later.
			if kill = kill.Add(c.Rate.Gap()); kill.Before(now) {
				kill = now
			}
			if victim := c.victim(f, rng); victim > 0 {
				if err := do(Of(Kill, victim)); err != nil {
					if p, _ := Find(f.Peers(), victim); p.Alive {
						return err
					}
					continue // a user has just ended it
				}
				down := c.Down.Min + time.Duration(rng.Int64N(int64(c.Down.Max-c.Down.Min)+1))
				dead = append(dead, again{victim, f.Now().Add(down)})
				slices.SortStableFunc(dead, func(a, b again) int { return a.at.Compare(b.at) })
			}
		}
	}
	return nil
}

// victim is a peer that can be spared, or 0.
func (c Churn) victim(f Fleet, rng *rand.Rand) int {
	living := 0
	var choice []int
	for _, p := range f.Peers() {
		if p.Alive && !p.Paused {
			living++
			if c.Peers == nil || slices.Contains(c.Peers, p.Number) {
				choice = append(choice, p.Number)
			}
		}
	}
	if living <= churnLeaves || len(choice) == 0 {
		return 0
	}
	return choice[rng.IntN(len(choice))]
}
