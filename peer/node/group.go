package node

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"hearsay/internal/core/read/group"
	"hearsay/peer/internal/diag/attempt"
	"hearsay/peer/internal/shell/sending"
	"hearsay/peer/node/internal/shell"
)

// GroupOptions say which consumer group a member joins, and how it works. All members of a group need the same Share.
// While members run, a new one may add or remove Topics, but not both. The members with the most Topics then work.
type GroupOptions struct {
	// Name is the group's, in the whole mesh.
	Name string
	// Topics are filters, as in ListenOptions. A member also gets what its own node publishes.
	Topics []string
	// Share has up to 12 members share the work. Then only the changes of one kept value keep their order. Without it, one member
	// gets all messages in order, and the others stand by.
	Share bool
	// History has a new group begin with all that the mesh still keeps, and not now. A group that exists goes on where it was.
	History bool
	// Window is how many messages the member has unconfirmed at most. Zero is 1,024. For slow jobs give 1, so that it soon hands
	// work over to a member that joins.
	Window int
	// Patience is how long the member may have work and call none of Confirm, Alive and Attempt. Then it ends with ErrMemberSilent.
	// Zero is 30 seconds.
	Patience time.Duration
	// SaveEvery is how often the disks take the position of a busy member, and so how much work a blackout repeats. Zero is a minute.
	SaveEvery time.Duration
	// Temporary has the group end when its last member is closed, unless one without Temporary has joined it.
	Temporary bool
	// Label tells the member from others at its peer, in [Node.Readers].
	Label string
	// StandBy has the member take no work for this long after it joins, unless no other member can work. A worker whose job has
	// failed can close and join again with it, so that another machine gets that job.
	StandBy time.Duration
	// WithdrawOnStop has a node that is closed withdraw the member's attempt, unless Confirm or NoteError has ended it. It is for
	// work that runs in another process, and so cannot be why the node stops. Members that join by the HTTP API always have it.
	WithdrawOnStop bool
}

// The errors of a consumer group. Use errors.Is: each comes with the cause and the remedy.
var (
	// ErrGroupMismatch is for a member whose Topics or Share do not fit its group.
	ErrGroupMismatch = group.ErrMismatch
	// ErrGroupUnavailable is for a node that cannot learn the state of a group, or has no room for it.
	ErrGroupUnavailable = group.ErrNotAdmitted
	// ErrMemberSilent ends a member that has exceeded GroupOptions.Patience. Join again to go on.
	ErrMemberSilent = group.ErrSilent
)

// Worker is a member of a consumer group. Each event of the group's topics goes to at least one member. A group is no lock: after a
// crash some messages come again, and in a partition each side works. So a handler must be safe to repeat.
//
// One goroutine at a time may call Next. Any may call the other methods.
type Worker struct {
	shell   *shell.Shell
	member  *group.Member // the loop's
	batch   []Message     // of Next
	crashes map[int]int   // of that batch, for the MQTT server

	options GroupOptions
	tracer  deliveryTracer // nil without one

	mu          sync.Mutex
	state       group.State
	changed     chan struct{} // closed when state changes
	workChanged chan struct{} // closed when state.Working changes
	unconfirmed int           // of the messages that Next has returned
	confirmed   int           // the loop has yet to take these
	losses      chan struct{}
}

// Join adds a member to a consumer group, and begins the group if it is new. The mesh keeps the group's position. When Join returns,
// the group gets all that is published from then on. That takes about a second. The context bounds only that wait: close the
// member when done with it.
func (n *Node) Join(ctx context.Context, options GroupOptions) (*Worker, error) {
	if n.cfg.SendOnly {
		return nil, sending.ErrNoValues
	}
	if _, err := parseFilters(options.Topics); err != nil {
		return nil, err
	}
	w := &Worker{shell: n.shell, changed: make(chan struct{}), workChanged: make(chan struct{}), losses: make(chan struct{}, 1)}
	w.options = options
	w.tracer, _ = n.cfg.Telemetry.(deliveryTracer)
	refusal := ErrClosed
	err := n.shell.Call(ctx, func(now time.Time) {
		if !n.shell.Leaving() {
			n.sender.Publish() // so that a new group begins behind what was sent before
			w.member, refusal = n.services.groups.Join(n.shell.Now(), group.Options(options), w.noteState)
		}
	})
	if err != nil {
		return nil, err
	}
	if refusal != nil {
		return nil, refusal
	}
	if err := w.await(ctx, func(s *group.State) bool { return s.Admitted }); err != nil {
		w.Close()
		return nil, err
	}
	return w, nil
}

// noteState runs on the loop.
func (w *Worker) noteState() {
	state := w.member.State()
	w.mu.Lock()
	defer w.mu.Unlock()
	if state.Working != w.state.Working {
		close(w.workChanged)
		w.workChanged = make(chan struct{})
	}
	if state.Lost.Missed != w.state.Lost.Missed || state.Lost.Gaps != w.state.Lost.Gaps {
		select {
		case w.losses <- struct{}{}:
		default:
		}
	}
	w.state = state
	close(w.changed)
	w.changed = make(chan struct{})
}

// await waits for a state. The error is the context's, or why the member has ended.
func (w *Worker) await(ctx context.Context, reached func(*group.State) bool) error {
	for {
		w.mu.Lock()
		state, changed := w.state, w.changed
		w.mu.Unlock()
		switch {
		case errors.Is(state.Err, group.ErrLeft):
			return ErrClosed
		case state.Err != nil:
			return state.Err
		case reached(&state):
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// Next returns the member's next messages, at least one, as far as its window has room. It waits while the member stands by. The slice
// is good until Next is called again. The error is the context's, ErrClosed, ErrMemberSilent, or ErrGroupMismatch after a partition
// has healed.
//
// Message.Missed and Message.Gap say where messages were gone before the group came to them. With Share, only Gap is set.
func (w *Worker) Next(ctx context.Context) ([]Message, error) {
	clear(w.batch)
	for w.batch = w.batch[:0]; len(w.batch) == 0; {
		if err := w.await(ctx, func(s *group.State) bool { return s.Ready }); err != nil {
			return nil, err
		}
		err := w.call(ctx, func(now time.Time) {
			w.batch = w.member.Take(now, w.batch)
			w.crashes = w.member.Crashes(w.batch)
			w.mu.Lock()
			defer w.mu.Unlock()
			w.unconfirmed += len(w.batch)
			w.state.Ready = false
		})
		if err != nil {
			return nil, err
		}
	}
	w.trace()
	return w.batch, nil
}

// deliveryTracer is what package telemetry has for deliveries.
type deliveryTracer interface{ Delivered(*attempt.Delivery) }

// trace records how long each message of a batch has waited for the member, since its publication. The span ends before the work begins,
// so it shows an attempt that a crash has ended too.
func (w *Worker) trace() {
	for i := 0; w.tracer != nil && i < len(w.batch); i++ {
		if m := &w.batch[i]; m.Context.Sampled {
			now := time.Now()
			waited := max(now.Sub(m.Published), 0)
			w.tracer.Delivered(&attempt.Delivery{
				Parent: m.Context, Start: now.Add(-waited), End: now,
				MessageID: m.ID(), Topic: m.Topic, Size: len(m.Text), Group: w.options.Name, ClientID: w.options.Label,
			})
		}
	}
}

// Confirm says that the oldest unconfirmed messages of Next are handled, so many of them. Confirm all, the transient ones too. The
// error says that there are fewer.
func (w *Worker) Confirm(count int) error {
	w.mu.Lock()
	if count < 0 || count > w.unconfirmed {
		defer w.mu.Unlock()
		return fmt.Errorf("%d messages cannot be confirmed, since %d are unconfirmed", count, w.unconfirmed)
	}
	first := w.confirmed == 0
	w.unconfirmed -= count
	w.confirmed += count
	w.mu.Unlock()
	if first {
		w.shell.Tell(w.takeConfirmed)
	}
	return nil
}

// takeConfirmed runs on the loop.
func (w *Worker) takeConfirmed(now time.Time) {
	w.mu.Lock()
	count := w.confirmed
	w.confirmed = 0
	w.mu.Unlock()
	w.member.Confirm(now, count)
}

// call runs f on the loop, after all confirmations so far.
func (w *Worker) call(ctx context.Context, f func(now time.Time)) error {
	return w.shell.Call(ctx, func(now time.Time) {
		w.takeConfirmed(now)
		f(now)
	})
}

// Alive says that the member still works on a message. Call it within GroupOptions.Patience during a long job.
func (w *Worker) Alive() { w.shell.Tell(w.member.Alive) }

// Attempt counts an attempt at the oldest unconfirmed message, and returns how many attempts all members have begun, this one too.
// Call it before each, and a message that ends its workers can be set aside. It returns 0 if no message is unconfirmed.
func (w *Worker) Attempt(ctx context.Context) (count int, err error) {
	err = w.call(ctx, func(now time.Time) { count = w.member.Attempt(now) })
	return count, err
}

// Withdraw takes the last Attempt back. It is for one that has ended through no fault of the message, as when the program stops.
func (w *Worker) Withdraw() {
	_ = w.call(context.Background(), func(time.Time) { w.member.Withdraw() }) // a node that has stopped has saved the count
}

// NoteError has [Node.Readers] show why the member makes no progress, until it confirms a message or notes an empty text.
func (w *Worker) NoteError(text string) {
	_ = w.call(context.Background(), func(time.Time) { w.member.NoteError(text) }) // a node that has stopped lists nothing
}

// Others returns how many other members in reach could take over this one's work. See GroupOptions.StandBy.
func (w *Worker) Others() (count int) {
	_ = w.call(context.Background(), func(time.Time) { count = w.member.Others() }) // a node that has stopped reaches none
	return count
}

// Working reports whether the member has a share of the work, or stands by. The channel is closed when that changes.
func (w *Worker) Working() (working bool, changed <-chan struct{}) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.state.Working, w.workChanged
}

// Lost returns what [Subscription.Missed] and [Subscription.Gaps] do, for the time in which this member has worked.
func (w *Worker) Lost() (missed, gaps uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.state.Lost.Missed, w.state.Lost.Gaps
}

// Losses receives a value after Lost has risen, even if no message follows. The channel is never closed.
func (w *Worker) Losses() <-chan struct{} { return w.losses }

// Close saves the position behind the confirmed messages, and leaves the group. The unconfirmed ones go to other members. It may be
// called again.
func (w *Worker) Close() {
	if w.call(context.Background(), func(time.Time) { w.member.Leave() }) == nil {
		_ = w.await(context.Background(), func(*group.State) bool { return false }) // it ends within two seconds
	}
}
