package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"hearsay/internal/outbox"
)

// Unsynced is the value of Post.Copies and Config.Copies for a message that is acknowledged as soon as the node has it, and
// synced within Config.SyncEvery. The commands and HTTP write it as 0.
const Unsynced = outbox.Unsynced

// shortfallShownFor is how long the status warns after a sender has got too few copies, unless a later one gets enough.
const shortfallShownFor = time.Minute

var errOneLink = fmt.Errorf("%w: a node with SendOnly has one link, and so gets one copy at most: use ShortLived", ErrBadPost)

// CopiesError says that messages are published, and have fewer copies than their sender asked for. Nothing is withdrawn.
type CopiesError struct {
	Have, Want int
	// Gone says that the messages have left this node's log, so that to wait again is in vain.
	Gone bool

	disks    bool   // only those count
	slow     bool   // the copies were still on their way
	cause    error  // of the node's own disk, or of the context
	obstacle string // what keeps the node from a link
}

func (e *CopiesError) Error() string {
	text := fmt.Sprintf("published with %d of %d copies: %s", e.Have, e.Want, e.remedy())
	if e.cause != nil {
		text += "; " + e.cause.Error()
	}
	return text
}

func (e *CopiesError) Unwrap() error { return e.cause }

func (e *CopiesError) remedy() string {
	switch {
	case e.Gone:
		return "it has left this peer's log, so it gets no more (see --retain and --retain-bytes)"
	case e.slow:
		return fmt.Sprintf("the neighbors are still behind after %v: send less, or give them a faster line or disk", outbox.CopiesLimit)
	case e.obstacle != "":
		return e.obstacle
	case e.disks:
		return "check that enough neighbors are linked (`peer status`), with a working --data folder and release 0.5 or later"
	}
	return "check that enough neighbors are linked (`peer status`), with release 0.5 or later"
}

// Copies is what Await waits for if a message does not choose: [Unsynced], or 1 to 3.
func (n *Node) Copies() int { return n.outgoing.Copies(0) }

// sendWaits reports whether Send calls Await.
func (n *Node) sendWaits(p *Post) bool { return !p.Async && cmp.Or(p.Copies, n.cfg.Copies) > 0 }

// Await returns once the messages of the receipts are acknowledged: they have as many copies as any of them asks for with
// Post.Copies. Transient messages need none. It may be called again for the same receipts.
//
// This node and its neighbors count. With Config.Data only synced disks do, and while this node's own fails, a neighbor's takes
// its place, except for a message with a key. Without a folder, a node that is SendOnly or ShortLived does not count itself.
//
// It waits for neighbors for five seconds, and for up to a minute while they are working off a backlog, as behind a slow line.
// The error is a *CopiesError, or one of those of [Node.SyncMessages].
func (n *Node) Await(ctx context.Context, receipts ...Receipt) error {
	q := &n.outgoing
	q.mu.Lock()
	request, err := q.Request(inOutbox(receipts))
	q.mu.Unlock()
	if request == nil {
		return err
	}
	if request.Local {
		if err := n.awaitSync(ctx, request.Spans); !errors.Is(err, ErrNotSaved) {
			return err
		}
	}
	w := &copiesWaiter{node: n, ctx: ctx, want: request.Copies, done: make(answer, 1)}
	n.tell(func(now time.Time) { q.Await(now, request, w) })
	for ended := ctx.Done(); ; ended = nil {
		select {
		case err := <-w.done:
			return err
		case <-n.stop:
			if len(w.done) == 0 {
				return ErrClosed
			}
		case <-ended:
			n.tell(func(time.Time) { request.Expire() })
		}
	}
}

// copiesWaiter is a call of Await that the loop answers.
type copiesWaiter struct {
	node *Node
	ctx  context.Context
	want int
	done answer
}

func (w *copiesWaiter) Answer(err error) {
	n := w.node
	short, isShort := errors.AsType[*outbox.Shortfall](err)
	if !isShort {
		if err == nil && w.want >= n.shortfalls.last.Want {
			n.shortfalls.at = time.Time{}
		}
		if err != nil && w.ctx.Err() != nil {
			err = context.Cause(w.ctx)
		}
		w.done <- withRemedy(err)
		return
	}
	e := CopiesError{Have: short.Have, Want: short.Want, Gone: short.Gone, slow: short.Slow, disks: n.Saves(), cause: context.Cause(w.ctx), obstacle: n.obstacle()}
	if e.cause == nil && short.Disk != nil {
		e.cause = notSaved(short.Disk)
	}
	if !errors.Is(w.ctx.Err(), context.Canceled) && !n.cfg.SendOnly && !n.cfg.ShortLived { // a visitor has only its caller to tell
		n.shortfalls.add(e, n.clock.now())
		n.warn("a sender's message has too few copies, so it is not acknowledged", "have", e.Have, "want", e.Want, "remedy", e.remedy())
	}
	w.done <- &e
}

// shortfalls is the loop's account of senders that have got too few copies.
type shortfalls struct {
	count uint64
	slow  uint64 // how many of them have waited until the limit
	last  CopiesError
	at    time.Time // of the last; zero if a later sender has got as many
}

func (s *shortfalls) add(e CopiesError, now time.Time) {
	s.count++
	if e.slow {
		s.slow++
	}
	s.last = e
	s.at = now
}

func (s *shortfalls) addTo(status *Status, now time.Time) {
	if !s.at.IsZero() && now.Sub(s.at) < shortfallShownFor {
		text := fmt.Sprintf("a sender's message has got %d of %d copies, and is not acknowledged", s.last.Have, s.last.Want)
		status.Warnings = append(status.Warnings, Warning{Cause: "too-few-copies", Text: text, Remedy: s.last.remedy()})
	}
}
