package node

import (
	"context"
	"slices"
	"time"

	"hearsay/internal/lack"
	"hearsay/peer/node/internal/shell"
)

// LogState says whether a peer has the messages of the peers that it can reach.
type LogState string

// The states of a log.
const (
	LogLoading  LogState = "loading"  // it lacks messages or values that may still come, or has yet to hear from a neighbor
	LogComplete LogState = "complete" // it has what its neighbors have
	LogAlone    LogState = "alone"    // it has no neighbor, so it cannot know what it lacks
)

// stateEvery is how often the state is worked out while it is watched. That takes a look at every publisher.
const stateEvery = 250 * time.Millisecond

// WatchState returns a channel that receives LogAlone while the node has no neighbor, LogLoading while it knows of messages that it
// lacks, and then LogComplete when it has caught up again. In between, readers lack what other peers publish. A value that was not
// received is replaced by the next. The channel is closed when the context or the node ends.
func (n *Node) WatchState(ctx context.Context) <-chan LogState {
	w := &stateWatcher{states: make(chan LogState, 1), told: LogComplete}
	if err := n.shell.Call(ctx, func(time.Time) { n.states.add(w) }); err != nil {
		close(w.states)
		return w.states
	}
	go func() {
		select {
		case <-ctx.Done():
		case <-n.shell.Done():
		}
		_ = n.shell.Call(context.Background(), func(time.Time) { n.states.remove(w) }) // a node that has stopped sends no more
		close(w.states)
	}()
	return w.states
}

// stateWatch is the part of a node that serves the calls of WatchState. The loop owns its state.
type stateWatch struct {
	shell    *shell.Shell
	watchers []*stateWatcher // one for each call
	planned  bool            // a timer runs for the next look at the state
}

type stateWatcher struct {
	states chan LogState // holds the latest state that was not received yet
	told   LogState      // the last state that was put there
}

func (s *stateWatch) add(w *stateWatcher) {
	s.watchers = append(s.watchers, w)
	s.lookAtState()
}

func (s *stateWatch) remove(w *stateWatcher) {
	s.watchers = slices.DeleteFunc(s.watchers, func(other *stateWatcher) bool { return other == w })
}

// lookAtState tells the watchers of a change, and plans the next look.
func (s *stateWatch) lookAtState() {
	if len(s.watchers) == 0 || s.shell.Leaving() {
		return
	}
	account := s.shell.Mesh.Account()
	searching := account.State == lack.Loading && account.Missing == 0 && account.Awaited <= 1 // that is no news after a start
	if !searching {
		for _, w := range s.watchers {
			w.tell(LogState(account.State))
		}
	}
	if s.planned {
		return
	}
	s.planned = true
	s.shell.After(stateEvery, func(time.Time) {
		s.planned = false
		s.lookAtState()
	})
}

func (w *stateWatcher) tell(state LogState) {
	if state == w.told {
		return
	}
	w.told = state
	select {
	case <-w.states:
	default:
	}
	w.states <- state
}
