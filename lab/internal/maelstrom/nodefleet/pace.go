package nodefleet

import (
	"context"
	"errors"
	"fmt"
	"time"

	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/kit/framelog"
)

const (
	// leastSpeed is the minimum speed, the same as in the simulator.
	leastSpeed = 1e-5
	// stepWithin is how long a step waits for a node to send something.
	stepWithin = time.Second
)

// Now returns the network's time. It falls behind the wall clock while the network is paused.
func (f *Fleet) Now() time.Time {
	f.lock()
	defer f.unlock()
	return f.cluster.Network.Now()
}

func (f *Fleet) Sleep(ctx context.Context, d time.Duration) error {
	end := f.Now().Add(d)
	return f.until(ctx, func() bool { return !f.cluster.Network.Now().Before(end) })
}

// Frames are the newest messages between nodes.
func (f *Fleet) Frames() *framelog.Log { return &f.frames }

// Pace returns the speed of the network's time, and whether it is paused.
func (f *Fleet) Pace() fleet.Pace {
	f.lock()
	defer f.unlock()
	return f.cluster.Network.Pace()
}

// SetPace pauses the network, slows it down, or lets it run. The processes and their timers are not affected.
func (f *Fleet) SetPace(p fleet.Pace) error {
	if p.Speed < leastSpeed || p.Speed > 1 {
		return fmt.Errorf("the speed is %v: choose one from %.5f to 1", p.Speed, leastSpeed)
	}
	f.locked(func() { f.cluster.Network.SetPace(p) })
	return nil
}

// Step pauses the network, and delivers messages up to the first that matches the filter. It reports false if no such
// message arrives.
func (f *Fleet) Step(filter framelog.Filter) (arrived bool, err error) {
	defer f.flush()
	f.lock()
	f.cluster.Network.SetPace(fleet.Pace{Paused: true, Speed: f.cluster.Network.Pace().Speed})
	f.frames.Await(filter)
	f.unlock()
	ctx, cancel := context.WithTimeout(context.Background(), stepWithin)
	defer cancel()
	err = f.until(ctx, func() bool {
		for !arrived && f.cluster.Network.Step() {
			arrived = f.frames.HasArrived()
		}
		return arrived
	})
	if errors.Is(err, context.DeadlineExceeded) {
		return false, nil
	}
	return arrived, err
}
