// Package lesson records a scenario on the simulator, so that the page can show any moment of it. The same scenario and seed
// give the same recording, and the same run as `lab run --engine sim`.
package lesson

import (
	"context"
	"fmt"
	"time"

	"hearsay/lab/internal/engine"
	"hearsay/lab/internal/fleet/simfleet"
	"hearsay/lab/internal/kit/framelog"
	"hearsay/lab/internal/scenario"
	"hearsay/lab/internal/watch"
)

const (
	// maxPeers is the most peers that the web page can animate smoothly.
	maxPeers = 100
	// exactUpTo is the most peers for which the state is recorded at every instant. With more peers, it is recorded at most
	// once per coarseEvery.
	exactUpTo   = 30
	coarseEvery = 10 * time.Millisecond
	// pollEvery is how often the peers are asked for their status.
	pollEvery = time.Second
	// recordFor is how long a recording may take, by the wall clock.
	recordFor = 2 * time.Minute
)

// Lesson is the recording of a finished scenario run. Times are Unix milliseconds on the simulator's clock.
type Lesson struct {
	Scenario string       `json:"scenario"`
	Title    string       `json:"title"`
	Seed     uint64       `json:"seed,string"` // a string in JSON, because JavaScript numbers cannot hold every seed
	Data     bool         `json:"data"`
	Passed   bool         `json:"passed"`
	Began    float64      `json:"began"`
	Ended    float64      `json:"ended"`
	Steps    []Step       `json:"steps"`
	Captions []Caption    `json:"captions,omitempty"`
	State    *watch.State `json:"state"` // the state at the end of the run
	// Ring lists the peers along their links, if those form one ring at the first caption.
	Ring []int `json:"ring,omitempty"`
	Place

	Watch  *watch.Watch  `json:"-"` // already closed, so it only answers queries
	Frames *framelog.Log `json:"-"`

	digest uint64 // a hash of all data that was sent
}

// Step is something that the scenario did or saw.
type Step struct {
	At   float64 `json:"at"`
	Text string  `json:"text"`
}

func record(ctx context.Context, name string, sc *scenario.Scenario, seed uint64) (*Lesson, error) {
	if sc.Peers > maxPeers {
		return nil, fmt.Errorf("%s has %d peers, and a lesson at most %d: run it with lab run --engine sim", name, sc.Peers, maxPeers)
	}
	tooLong := fmt.Errorf("%s takes over %v to record: shorten it, or run it with lab run --engine sim", name, recordFor)
	ctx, cancel := context.WithTimeoutCause(ctx, recordFor, tooLong)
	defer cancel()
	cfg := sc.Engine(simfleet.Engine, seed)
	cfg.Watch.NoForward = true
	e, err := engine.New(ctx, cfg)
	if err != nil {
		return nil, err
	}
	defer e.Close()
	f := e.Fleet.(*simfleet.Fleet)

	// Use a separate Watch (a model of the mesh) for the web page. It samples far more often than the Watch that checks
	// the scenario, and must not affect whether the scenario passes.
	model := watch.Config{Own: true, Data: sc.Data}
	model.Peers(sc.Options)
	w, err := watch.New(watch.Options{Model: model, NoPort: true, NoForward: true})
	if err != nil {
		return nil, err
	}
	defer w.Close()
	w.Follow(f)
	f.Observe(observer(ctx, f, w), w.Take)

	l := &Lesson{Scenario: name, Title: sc.Name, Seed: seed, Data: sc.Data, Began: framelog.Millis(f.Now()), Watch: w, Frames: f.Frames()}
	progress := func(_ time.Duration, text string) { l.Steps = append(l.Steps, Step{framelog.Millis(f.Now()), text}) }
	caption := func(text string, frames []string) {
		if len(l.Captions) == 0 {
			l.Ring = ring(w.State().Links)
		}
		l.addCaption(Caption{framelog.Millis(f.Now()), text, frames})
	}
	result, err := scenario.Run(ctx, sc, e, scenario.Config{Seed: seed, Progress: progress, Caption: caption})
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	if err != nil {
		return nil, err
	}
	w.Refresh(ctx)
	l.Passed = result.Verdict.OK
	l.Ended = framelog.Millis(f.Now())
	l.State = w.State()
	l.digest = f.World().Digest()
	return l, nil
}

// observer returns the callback that makes w record the current instant.
func observer(ctx context.Context, f *simfleet.Fleet, w *watch.Watch) func() {
	var recorded, polled time.Time
	return func() {
		now := f.Now()
		if now.Sub(recorded) < coarseEvery && len(f.Peers()) > exactUpTo {
			return
		}
		recorded = now
		w.Refresh(ctx)
		if now.Sub(polled) >= pollEvery {
			polled = now
			w.Poll(ctx)
		}
	}
}
