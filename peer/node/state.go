package node

import (
	"context"
	"slices"
	"time"

	"hearsay/internal/core/log/lack"
	"hearsay/peer/node/internal/shell"
)

// LogState says whether a peer has caught up with the messages of the peers that it can reach.
type LogState string

// These are the values of LogState.
const (
	LogLoading  LogState = "loading"  // the peer is still receiving messages or values, or has not heard yet what a neighbor has
	LogComplete LogState = "complete" // the peer has everything that its neighbors have
	LogAlone    LogState = "alone"    // the peer has no neighbor, so it cannot know what it lacks
)

const (
	// stateEvery is how soon WatchState reports a change of the LogState.
	stateEvery = 250 * time.Millisecond
	// stateLooks is how many turns of the event loop within stateEvery look for such a change. A busier
	// node uses a timer, because each look examines every publisher.
	stateLooks = 4
)

// WatchState returns a channel that reports changes of the node's LogState. It receives LogAlone when the node has no neighbor,
// LogLoading when the node knows that it lacks messages, and LogComplete when the node has caught up again. Until LogComplete,
// readers may lack messages from other peers.
//
// The channel holds only the latest state. It is closed when the context ends or the node stops.
func (n *Node) WatchState(ctx context.Context) <-chan LogState {
	w := &stateWatcher{states: make(chan LogState, 1), lastSent: LogComplete}
	if err := n.shell.Call(ctx, func(time.Time) { n.states.add(w) }); err != nil {
		close(w.states)
		return w.states
	}
	go func() {
		select {
		case <-ctx.Done():
		case <-n.shell.Done():
		}
		// Call fails only if the node has stopped, and then nothing sends on the channel any more.
		_ = n.shell.Call(context.Background(), func(time.Time) { n.states.remove(w) })
		close(w.states)
	}()
	return w.states
}

// stateWatch implements WatchState. The event loop owns its state.
type stateWatch struct {
	shell    *shell.Shell
	watchers []*stateWatcher // one for each call of WatchState
	planned  bool            // the next check of the state is scheduled

	checked   lack.State // the state at the last check
	looks     int        // how many turns have looked at the state since looksFrom
	looksFrom time.Time
}

type stateWatcher struct {
	states   chan LogState // holds the latest state that was not received yet
	lastSent LogState      // the last state that was sent on states
}

func (s *stateWatch) add(w *stateWatcher) {
	s.watchers = append(s.watchers, w)
	s.checkState()
}

func (s *stateWatch) remove(w *stateWatcher) {
	s.watchers = slices.DeleteFunc(s.watchers, func(other *stateWatcher) bool { return other == w })
}

// checkState notifies the watchers if the state has changed.
func (s *stateWatch) checkState() {
	if len(s.watchers) == 0 || s.shell.Leaving() {
		return
	}
	account := s.shell.Mesh.Account()
	// Right after a start, the state is Loading only because no neighbor has reported what it has.
	// That is normal, so do not notify the watchers until a message is known to be missing.
	searching := account.State == lack.Loading && account.Missing == 0 && account.Awaited <= 1
	if !searching {
		for _, w := range s.watchers {
			w.notify(LogState(account.State))
		}
	}
	s.checked = account.State
}

// noteTurn runs after each turn of the event loop, and schedules a check if the state may have changed.
// It notifies no watcher itself, because a message that is merely in flight must not cause a notice.
func (s *stateWatch) noteTurn(now time.Time) {
	if len(s.watchers) == 0 || s.planned {
		return
	}
	if now.Sub(s.looksFrom) >= stateEvery {
		s.looksFrom = now
		s.looks = 0
	}
	s.looks++
	if s.looks <= stateLooks && s.isSteady() {
		return
	}
	s.planned = true
	s.shell.After(stateEvery, func(time.Time) {
		s.planned = false
		s.checkState()
	})
}

// isSteady reports whether the state is the one of the last check, and no timeout can change it.
func (s *stateWatch) isSteady() bool {
	account := s.shell.Mesh.Account()
	return account.State == s.checked && account.State != lack.Loading && account.Missing == 0
}

func (w *stateWatcher) notify(state LogState) {
	if state == w.lastSent {
		return
	}
	w.lastSent = state
	select {
	case <-w.states:
	default:
	}
	w.states <- state
}
