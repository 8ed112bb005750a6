package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"hearsay/internal/outbox"
	"hearsay/peer/internal/sending"
	"hearsay/peer/node/internal/diagnosis"
	"hearsay/peer/node/internal/shell"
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
func (n *Node) Copies() int { return n.sender.Copies() }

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
	request, err := n.sender.Request(inOutbox(receipts))
	if request == nil {
		return err
	}
	if request.Local {
		if err := n.folder.Sync(ctx, request.Spans); !errors.Is(err, ErrNotSaved) {
			return err
		}
	}
	want := request.Copies
	return n.sender.Await(ctx, request, func(err error) error { return n.shortfalls.explain(ctx, want, err) })
}

// shortfalls is the part of a node that explains and counts why senders have got too few copies. The loop owns its state.
type shortfalls struct {
	shell   *shell.Shell
	monitor *diagnosis.Monitor
	saves   bool // the node has a data folder, so only disks count
	visitor bool // the node is SendOnly or ShortLived

	count  uint64      // how many senders have got too few copies
	slow   uint64      // how many of them have waited until the limit
	last   CopiesError // what the last of them was told
	lastAt time.Time   // when the last of them was told; zero if a later sender has got as many copies as that one wanted
}

// explain turns the outbox's answer to a call of Await into that call's error, and counts it. It runs on the loop.
func (s *shortfalls) explain(ctx context.Context, want int, err error) error {
	short, isShort := errors.AsType[*outbox.Shortfall](err)
	if !isShort {
		if err == nil && want >= s.last.Want {
			s.lastAt = time.Time{}
		}
		if err != nil && ctx.Err() != nil {
			err = context.Cause(ctx)
		}
		return sending.WithRemedy(err)
	}
	e := CopiesError{Have: short.Have, Want: short.Want, Gone: short.Gone, slow: short.Slow, disks: s.saves, cause: context.Cause(ctx), obstacle: s.monitor.Obstacle()}
	if e.cause == nil && short.Disk != nil {
		e.cause = sending.NotSaved(short.Disk)
	}
	if !errors.Is(ctx.Err(), context.Canceled) && !s.visitor { // a visitor has only its caller to tell
		s.add(e, s.shell.Now())
		s.shell.Warn("a sender's message has too few copies, so it is not acknowledged", "have", e.Have, "want", e.Want, "remedy", e.remedy())
	}
	return &e
}

func (s *shortfalls) add(e CopiesError, now time.Time) {
	s.count++
	if e.slow {
		s.slow++
	}
	s.last = e
	s.lastAt = now
}

func (s *shortfalls) addTo(status *Status, now time.Time) {
	addCounts(status.Faults.Limits, map[string]uint64{"copies": s.count, "slow-copies": s.slow})
	if !s.lastAt.IsZero() && now.Sub(s.lastAt) < shortfallShownFor {
		text := fmt.Sprintf("a sender's message has got %d of %d copies, and is not acknowledged", s.last.Have, s.last.Want)
		status.Warnings = append(status.Warnings, Warning{Cause: "too-few-copies", Text: text, Remedy: s.last.remedy()})
	}
}

// Flush returns once a long-running peer has every message that this node has accepted so far. That is another peer that has
// run for a second and is not about to stop. The error is the context's, or ErrClosed; the messages may arrive all the same.
// Use errors.Is: a deadline comes with what keeps the node from a link, such as a missing key.
func (n *Node) Flush(ctx context.Context) error {
	return n.sender.Flush(ctx, n.monitor.WhyNoLink)
}
