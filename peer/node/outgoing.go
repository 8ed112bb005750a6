package node

import (
	"context"
	"errors"
	"sync"
	"time"

	"hearsay/internal/outbox"
	"hearsay/peer/mesh"
	"hearsay/peer/wire"
)

// outgoing is the outbox, with what goroutines need to share it and to wait for it.
type outgoing struct {
	*outbox.Outbox
	clock *clock
	ready chan struct{} // tells the loop

	mu   sync.Mutex                  // for the outbox's shared methods. It is taken before that of the disk's writer
	room [outbox.Lanes]chan struct{} // closed when the lane has room again; nil while no caller waits for that
}

// answer is a goroutine that waits for the outbox. It has room for one error.
type answer chan error

func (a answer) Answer(err error) { a <- err }

// openOutbox follows the restore.
func (n *Node) openOutbox(now time.Time, keys outbox.Keys) {
	cfg := outbox.Config{Name: n.cfg.Name, Keys: keys, LogBytes: [outbox.Lanes]int{n.cfg.RetainBytes, n.cfg.RetainBytes / mesh.TransientShare}}
	cfg.TransientTopics, _ = parseFilters(n.cfg.TransientTopics) // withDefaults has checked them
	cfg.Copies = n.cfg.Copies
	cfg.Visitor = n.cfg.SendOnly || n.cfg.ShortLived
	if n.store != nil {
		cfg.Disk = n.store.writer
	}
	n.outgoing.Outbox = outbox.New(cfg, n.mesh, now)
	n.outgoing.clock = n.clock
}

// accept has the outbox accept a prepared post, once there is room. With once, even an empty key counts.
func (q *outgoing) accept(ctx context.Context, p *outbox.Post, once bool) (Receipt, error) {
	parent := parentOf(ctx)
	for {
		var now time.Time
		if p.TTL > 0 {
			now = q.clock.now()
		}
		var r outbox.Receipt
		var err error
		q.mu.Lock()
		if once {
			r, err = q.AcceptOnce(now, p, parent)
		} else {
			r, err = q.Accept(now, p, parent)
		}
		if err == nil {
			q.added(r.Lane)
			q.mu.Unlock()
			return receiptOf(r), nil
		}
		if err := q.refused(ctx, p.Lane(), err); err != nil {
			return Receipt{}, err
		}
	}
}

// refused unlocks. If the lane was only full, it waits for room and returns nil.
func (q *outgoing) refused(ctx context.Context, lane outbox.Lane, why error) error {
	if !errors.Is(why, outbox.ErrBusy) {
		q.mu.Unlock()
		return withRemedy(why)
	}
	if q.room[lane] == nil {
		q.room[lane] = make(chan struct{})
	}
	room := q.room[lane]
	q.mu.Unlock()
	select {
	case <-room:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// acceptValue is accept for a value, on the loop. It may fail with outbox.ErrBusy.
func (q *outgoing) acceptValue(ctx context.Context, now time.Time, p *outbox.Post) (Receipt, error) {
	q.publish()
	q.mu.Lock()
	defer q.mu.Unlock()
	r, err := q.AcceptValue(now, p, parentOf(ctx))
	q.added(p.Lane())
	return receiptOf(r), withRemedy(err)
}

// acceptOwn accepts a transient message of the peer itself, on the loop. It may fail with outbox.ErrBusy.
func (q *outgoing) acceptOwn(p Post, parent wire.Context, mayTrace bool) (Receipt, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	r, err := q.AcceptOwn(q.clock.now(), outbox.Post(p), parent, mayTrace)
	q.added(outbox.Transient)
	return receiptOf(r), err
}

func (q *outgoing) acceptCopies() {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.AcceptCopies() {
		q.signal()
	}
}

// added tells the loop of a lane's first message.
func (q *outgoing) added(lane outbox.Lane) {
	if q.Waiting(lane) == 1 {
		q.signal()
	}
}

func (q *outgoing) signal() {
	select {
	case q.ready <- struct{}{}:
	default:
	}
}

// publish publishes what was left over, and then what has come meanwhile.
func (q *outgoing) publish() {
	for lane := range outbox.Lanes {
		if q.Holds(lane) && !q.Publish(q.clock.now(), lane) {
			continue
		}
		if q.take(lane) {
			q.Publish(q.clock.now(), lane)
		}
	}
}

func (q *outgoing) take(lane outbox.Lane) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	taken := q.Take(lane)
	if taken {
		q.wakeCallers(lane)
	}
	return taken
}

func (q *outgoing) close() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.Close()
	for lane := range outbox.Lanes {
		q.wakeCallers(lane)
	}
}

func (q *outgoing) wakeCallers(lane outbox.Lane) {
	if q.room[lane] != nil {
		close(q.room[lane])
		q.room[lane] = nil
	}
}

func (q *outgoing) forgottenBulkKeys() uint64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.ForgottenBulkKeys()
}
