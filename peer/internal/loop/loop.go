package loop

import (
	"context"
	"sync"
	"time"

	"hearsay/internal/outbox"
	"hearsay/peer/mesh"
)

const (
	// callsLen is how many calls of other goroutines may wait for the loop. A further caller waits for room.
	callsLen = 64
	// turnCalls is how many of them one turn takes.
	turnCalls = 16
)

// ErrClosed is for a call that comes after the loop's end.
var ErrClosed = outbox.ErrClosed

// Steps are what the owner of a loop does in its turns.
type Steps struct {
	// BeginTurn runs before a turn takes its input.
	BeginTurn func()
	// EndTurn runs after that. It returns how long the loop may wait for input.
	EndTurn func() time.Duration
	// BeginLeaving is the input of the turn that follows Stop.
	BeginLeaving func()
	// MayEnd reports after each later turn whether the loop may end. After mesh.LeaveFor it ends in any case.
	MayEnd func() bool
	// End is the last turn.
	End func()
}

// Loop grants turns. Any goroutine may call its methods, unless they say otherwise.
type Loop struct {
	Clock *Clock

	steps Steps
	calls chan func(now time.Time)
	wake  chan struct{} // holds a token if a turn is due that has no input

	turn    sync.Mutex  // held in a turn, before the first, and for good after the last
	timer   *time.Timer // fires when the wait that EndTurn returned is over
	leaving bool        // BeginLeaving has run

	stopOnce sync.Once
	stopping chan struct{} // closed by Stop
	done     chan struct{} // closed when the loop has ended
	afterEnd sync.Mutex    // guards the loop's state once the loop has ended

	ctx        context.Context    // ends with the loop
	cancel     context.CancelFunc // ends that context
	goroutines sync.WaitGroup     // counts the goroutines that Stop waits for
}

// New returns a loop that grants no turn before Run. Until then its state belongs to the caller.
func New(steps Steps) *Loop {
	l := &Loop{
		Clock: newClock(), steps: steps, timer: time.NewTimer(time.Hour),
		calls: make(chan func(time.Time), callsLen), wake: make(chan struct{}, 1),
		stopping: make(chan struct{}), done: make(chan struct{}),
	}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	l.turn.Lock()
	return l
}

// Run takes turns until the loop has ended. What comes from the inbox is the input of a turn, which take takes.
func Run[Input any](l *Loop, inbox <-chan *Input, take func(*Input)) {
	defer l.end()
	stopping := l.stopping
	var patience <-chan time.Time
	l.endTurn()
	for {
		var input *Input
		var call func(time.Time)
		l.turn.Unlock()
		select {
		case <-stopping:
			stopping = nil
		case <-patience:
			l.turn.Lock()
			return
		case input = <-inbox:
		case call = <-l.calls:
		case <-l.wake:
		case <-l.timer.C:
		}
		l.turn.Lock()
		l.beginTurn()
		switch {
		case input != nil:
			take(input)
		case call != nil:
			call(l.Now())
			l.callMore()
		case stopping == nil && !l.leaving:
			l.leaving = true
			patience = time.After(mesh.LeaveFor)
			l.steps.BeginLeaving()
		}
		l.endTurn()
		if l.leaving && l.steps.MayEnd() {
			return
		}
	}
}

func (l *Loop) beginTurn() {
	l.Clock.check()
	l.steps.BeginTurn()
}

func (l *Loop) endTurn() {
	// Not 0: a timer that is due when it is set crashes the race detector in a synctest bubble (Go 1.26).
	l.timer.Reset(max(time.Nanosecond, l.steps.EndTurn()))
}

func (l *Loop) callMore() {
	for range turnCalls - 1 {
		select {
		case f := <-l.calls:
			f(l.Now())
		default:
			return
		}
	}
}

func (l *Loop) end() {
	l.steps.End()
	l.timer.Stop()
	l.cancel()
	close(l.done)
}

// Now is the time of the loop's Clock.
func (l *Loop) Now() time.Time { return l.Clock.Now() }

// Go starts a goroutine that Stop waits for.
func (l *Loop) Go(f func()) { l.goroutines.Go(f) }

// Stop has the loop leave. It returns once the loop and the goroutines of Go have ended.
func (l *Loop) Stop() {
	l.stopOnce.Do(func() { close(l.stopping) })
	<-l.done
	l.goroutines.Wait()
}

// Stopping is closed once Stop has been called.
func (l *Loop) Stopping() <-chan struct{} { return l.stopping }

// Leaving reports whether the loop has begun to leave. It runs on the loop.
func (l *Loop) Leaving() bool { return l.leaving }

// Done is closed once the loop has ended.
func (l *Loop) Done() <-chan struct{} { return l.done }

// Context ends with the loop.
func (l *Loop) Context() context.Context { return l.ctx }
