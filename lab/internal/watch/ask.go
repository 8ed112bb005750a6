package watch

import (
	"context"
	"slices"
	"sync"
	"time"

	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/kit/otlp"
)

func (w *Watch) State() *State {
	defer w.lock()()
	s := w.model.State()
	if w.fleet != nil {
		s.Engine = w.fleet.Engine()
	}
	return s
}

// lock has the model know what time it is and which peers sent spans, and returns what unlocks it.
func (w *Watch) lock() (unlock func()) {
	w.mu.Lock()
	if w.fleet != nil {
		w.model.begin(w.fleet.Now())
	}
	w.identified()
	return w.mu.Unlock
}

// Read lets f look at the model as it is now. It must call neither the Watch nor the fleet.
func (w *Watch) Read(f func(*Model)) {
	defer w.lock()()
	f(w.model)
}

func (w *Watch) Figures() Figures {
	defer w.lock()()
	return w.model.Figures()
}

// Probe says that a message is the lab's own question, and not the last that a person published.
func (w *Watch) Probe(id string) {
	defer w.lock()()
	w.model.ledger.markProbe(id)
	w.model.faults.noteProbe()
}

// Churns says which churn goes on, in a sentence; an empty one is none.
func (w *Watch) Churns(text string) {
	defer w.lock()()
	w.model.churn = text
}

func (w *Watch) Explain(what string) (*Account, error) {
	defer w.lock()()
	return w.model.Account(what)
}

func (w *Watch) Parts() [][]int {
	defer w.lock()()
	return append([][]int(nil), w.model.Parts()...)
}

func (w *Watch) Replay(from time.Time, d time.Duration) Replay {
	defer w.lock()()
	return w.history.replay(from, d)
}

func (w *Watch) Store() *otlp.Store { return w.store }

// maxChanges is how many batches After returns at once.
const maxChanges = 256

// After returns the batches after seq, and waits for one. If some are no longer kept ok is false: begin again from a State.
func (w *Watch) After(ctx context.Context, seq uint64) (list []Change, ok bool, err error) {
	for {
		w.mu.Lock()
		list, ok := w.history.after(seq, maxChanges)
		changed := w.changed
		w.mu.Unlock()
		if !ok || len(list) > 0 {
			return list, ok, nil
		}
		select {
		case <-ctx.Done():
			return nil, true, context.Cause(ctx)
		case <-changed:
		}
	}
}

// Until waits until done is true, or ctx ends. It looks after each change. Done must call neither the Watch nor the fleet.
func (w *Watch) Until(ctx context.Context, done func(*Model) bool) error {
	for {
		unlock := w.lock()
		ok := done(w.model)
		changed := w.changed
		unlock()
		if ok {
			return nil
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-changed:
		case <-time.After(pollEvery): // what only time changes
		}
	}
}

const (
	// pollEvery is how often we look which peers to ask.
	pollEvery = 200 * time.Millisecond
	// statusEvery is how often a peer is asked for its status. For fifty peers that costs a hundredth of a core.
	statusEvery = 2 * time.Second
	// statusFor is how long an answer may take: a peer that is busy does not answer, nor does one that is paused.
	statusFor = time.Second
	// maxAsking is how many peers are asked at the same time.
	maxAsking = 8
)

// poller asks a fleet for its peers, and them for their status.
type poller struct {
	wg    sync.WaitGroup
	busy  chan struct{}
	asked map[int]time.Time
}

// poll asks those whose time it is. It does not wait for answers.
func (p *poller) poll(ctx context.Context, w *Watch, f fleet.Fleet) {
	peers := f.Peers()
	now := f.Now()
	w.Look(now, peers)
	slices.SortStableFunc(peers, func(a, b fleet.Peer) int { return p.asked[a.Number].Compare(p.asked[b.Number]) })
	for _, peer := range peers {
		returning := peer.Run > 1 && now.Sub(peer.Started) < statusEvery // Its status says when it has caught up.
		if !peer.Alive || peer.Paused || now.Sub(p.asked[peer.Number]) < statusEvery && !returning {
			continue
		}
		select {
		case p.busy <- struct{}{}:
		default:
			return // the others come next time, since they have waited longest
		}
		p.asked[peer.Number] = now
		p.wg.Go(func() {
			defer func() { <-p.busy }()
			w.ask(ctx, f, peer.Number)
		})
	}
}

func (w *Watch) ask(ctx context.Context, f fleet.Fleet, number int) {
	ctx, cancel := context.WithTimeout(ctx, statusFor)
	defer cancel()
	unlock := w.lock()
	question := w.model.Ask(w.model.env.now, number)
	unlock()
	s, err := f.Status(ctx, number)
	if err != nil || s == nil {
		return // it is dying, starting or busy: events tell
	}
	unlock = w.lock()
	w.model.Status(question, s)
	unlock()
	w.nudge()
}
