package simfleet

import (
	"context"
	"errors"
	"fmt"
	"time"

	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/kit/framelog"
)

const (
	// leastSpeed is the lowest speed. At this speed, one hop over a LAN takes a few seconds.
	leastSpeed = 1e-5
	// stepFor is the most simulated time that one Step advances. It is longer than the interval between heartbeats.
	stepFor = 10 * time.Second
)

var (
	errClosed  = errors.New("the simulator has ended")
	errVirtual = fleet.Cannot("this simulator does not run in real time, so its speed cannot be set")
)

// Pace returns the speed of a Live fleet's clock relative to the wall clock.
func (f *Fleet) Pace() fleet.Pace {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.pace
}

// SetPace pauses a Live fleet, slows it down, or lets it run again.
func (f *Fleet) SetPace(p fleet.Pace) error {
	if f.Virtual() {
		return errVirtual
	}
	if !(p.Speed >= leastSpeed && p.Speed <= 1) {
		return fmt.Errorf("the speed is %v: choose one from %.5f to 1", p.Speed, leastSpeed)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.pace = p
	return nil
}

// Step pauses a Live fleet, and advances its time until a frame arrives that the filter selects. It returns false if none
// arrives within ten simulated seconds.
func (f *Fleet) Step(filter framelog.Filter) (arrived bool, err error) {
	if f.Virtual() {
		return false, errVirtual
	}
	defer f.tell()
	f.mu.Lock()
	defer f.mu.Unlock()
	f.pace.Paused = true
	f.frames.Await(filter)
	for end := f.world.Now() + stepFor; !arrived && f.world.Now() < end && f.broken() == nil; {
		f.runInstant(end)
		arrived = f.frames.HasArrived()
	}
	f.tellRecovered()
	f.look()
	return arrived, f.broken()
}

// Frames returns the log of the frames that the peers have sent. It is nil unless the fleet is Live or Observe was called.
func (f *Fleet) Frames() *framelog.Log { return f.frames }

func (f *Fleet) keepFrames() {
	f.frames = &framelog.Log{}
	f.world.SetTap(f.frames)
}

// runInstant advances time to the next simulator event, but no further than end.
func (f *Fleet) runInstant(end time.Duration) {
	if next, ok := f.world.NextEvent(); ok {
		end = min(end, next)
	}
	f.world.RunTo(end)
}

// look collects the state that the simulator does not report in events: which links are eager, and the spans.
func (f *Fleet) look() {
	f.lookAtLinks()
	f.spans.collect()
}

// followClock lets time pass at the fleet's pace, until ctx ends.
func (f *Fleet) followClock(ctx context.Context) {
	defer close(f.closed)
	ticks := time.Tick(tick)
	for n := 1; ctx.Err() == nil; n++ {
		<-ticks
		f.passTick(n%int(step/tick) == 0)
	}
}

// passTick advances the simulation by one tick of the wall clock, scaled by the pace. If look is true, it also collects links
// and spans. The caller schedules that by the wall clock, so the display of a slowed fleet updates just as often.
func (f *Fleet) passTick(look bool) {
	defer f.tell()
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.pace.Paused && f.broken() == nil {
		f.world.Run(time.Duration(float64(tick) * f.pace.Speed))
		f.tellRecovered()
	}
	if look {
		f.look()
	}
}

// sleepLive waits until d has passed on the fleet's clock.
func (f *Fleet) sleepLive(ctx context.Context, d time.Duration) error {
	for end := f.Now().Add(d); ; {
		f.mu.Lock()
		left := end.Sub(f.world.Time())
		err := f.broken()
		f.mu.Unlock()
		if left <= 0 || err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-f.closed:
			return errClosed
		case <-time.After(min(max(left, tick), step)):
		}
	}
}
