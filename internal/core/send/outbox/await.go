package outbox

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"hearsay/internal/core/deadline"
	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/planted"
	"hearsay/internal/core/send/replica"
	"hearsay/internal/core/wire"
)

const (
	// Unsynced is the value of Post.Copies for a message that is acknowledged as soon as it is queued, like acks=0 in Kafka.
	// Zero cannot mean that, because it selects the default.
	Unsynced = -1
	// MaxCopies is the most copies that a sender can wait for. A peer opens three links, so its neighbors alone can provide
	// that many.
	MaxCopies = 3
	// CopiesWithin is how long a caller waits for neighbors that make no progress. It is longer than it takes to replace a
	// neighbor that has failed silently.
	CopiesWithin = 5 * time.Second
	// CopiesLimit is how long a caller waits for replication to neighbors that are slow but making progress. A link that is
	// always overloaded never catches up, and its senders must find that out. In one minute, a 2 Mbit/s link carries 15 MB.
	// Reaching the limit is counted as "slow-copies".
	CopiesLimit = time.Minute
	// reviewEvery is how often a wait is checked once it has lasted longer than CopiesWithin.
	reviewEvery = time.Second
)

var errSlowDisk = errors.New("the disk has not synced in time")

// Shortfall is the error for a caller whose messages have too few copies.
type Shortfall struct {
	Have, Want int
	Disk       error // why the peer's own disk does not count as a copy
	Gone       bool  // the messages have left the peer's log, so it cannot send them to another neighbor
	Slow       bool  // the missing copies were still in flight when CopiesLimit ran out
}

func (s *Shortfall) Error() string { return fmt.Sprintf("%d of %d copies", s.Have, s.Want) }

// Request describes the messages and the number of copies that a caller waits for.
//
// If Local is true, the node first passes Spans to [Acks.Wait], which does not need the event loop. If Local is false or that
// wait fails, the event loop passes the request to [Outbox.Await].
type Request struct {
	Spans  []Span
	Local  bool
	Copies int
	// Neighbor is true for one copy at a peer without a disk. The answer is then nil or ErrUnconfirmed.
	Neighbor bool

	runs  []run
	keyed bool   // a message has a key; only the peer's own disk stores keys, so no neighbor can replace it
	first uint64 // the position of the first message among all that this run has accepted
	last  uint64 // the position of the last message

	caller Caller
	until  time.Time // when the wait ends, unless the missing copies are in flight
	limit  time.Time // when the wait ends in any case; zero if the caller has cancelled it
	own    *ticket   // the wait for the peer's own disk; nil without a disk
	polls  []*replica.Poll
}

// run is the range from the first to the last message of one origin in a request.
type run struct {
	replica.Range
	origin   wire.Origin
	repeated bool // the messages are retries of an import, and were published earlier
}

// CheckCopies returns an error if a sender cannot wait for the given number of copies.
func CheckCopies(copies int) error {
	if copies < Unsynced || copies > MaxCopies {
		return fmt.Errorf("%d copies cannot be waited for: the maximum is %d", copies, MaxCopies)
	}
	return nil
}

// Copies returns the number of copies that a sender's choice means, after applying the default. Any goroutine may call it.
func (o *Outbox) Copies(chosen int) int { return cmp.Or(chosen, o.cfg.Copies, 1) }

// Waits reports whether a message with the chosen number of copies needs a disk or another peer for its acknowledgement, and
// fails without. Any goroutine may call it.
func (o *Outbox) Waits(chosen int) bool {
	copies := o.Copies(chosen)
	return copies > 1 || copies == 1 && (o.cfg.Disk != nil || o.cfg.Visitor)
}

// Request returns the Request that acknowledges the messages with the given receipts. It asks for the highest number of
// copies among them. The result is nil if there is nothing to wait for. The caller must hold the node's lock.
func (o *Outbox) Request(receipts iter.Seq[Receipt]) (*Request, error) {
	r := new(Request)
	for receipt := range receipts {
		if receipt.Lane == Transient || o.Copies(receipt.Copies) == Unsynced {
			continue
		}
		count, err := o.count(receipt.ID)
		if err != nil && o.awaitsNeighbor(receipt.Copies) {
			continue // That wait never fails.
		} else if err != nil {
			return nil, err
		}
		r.Spans = Append(r.Spans, Span{count, count})
		r.Copies = max(r.Copies, o.Copies(receipt.Copies))
		r.keyed = r.keyed || receipt.Keyed
		r.first = min(cmp.Or(r.first, count), count)
		r.last = max(r.last, count)
		r.include(&receipt)
	}
	if r.Copies == 0 {
		return nil, nil
	}
	r.Local = r.Copies == 1 && o.cfg.Disk != nil
	r.Neighbor = o.awaitsNeighbor(r.Copies)
	return r, nil
}

func (r *Request) include(m *Receipt) {
	for i := range r.runs {
		if x := &r.runs[i]; x.origin == m.Origin && x.repeated == m.MayBeGone() {
			x.First = min(x.First, m.Seq)
			x.Last = max(x.Last, m.Seq)
			return
		}
	}
	r.runs = append(r.runs, run{replica.Range{Publisher: journal.Publisher(m.Origin), First: m.Seq, Last: m.Seq}, m.Origin, m.MayBeGone()})
}

// Await registers a caller that waits for r. Within CopiesLimit, the caller is answered with nil, a *Shortfall, a *DiskError
// or ErrUnconfirmed. The event loop must call Tend in the same turn.
func (o *Outbox) Await(now time.Time, r *Request, caller Caller) {
	r.caller = caller
	if r.Neighbor {
		o.awaitNeighbor(now, r)
		return
	}
	r.until = now.Add(CopiesWithin)
	r.limit = now.Add(CopiesLimit)
	if o.cfg.Disk != nil {
		r.own = o.cfg.Disk.Borrow().ticket(r.Spans)
		o.cfg.Disk.Return()
	}
	neighbors := r.Copies - 1
	if r.Local || o.diskErr() != nil || o.cfg.Visitor {
		neighbors++
	}
	for _, x := range r.runs {
		// A repeated import may name messages that have expired since the first import. Do not wait for copies of those, or
		// the import could never get past them.
		if x.repeated {
			x.First = max(x.First, replica.Oldest(o.core.Log(), x.Publisher))
		}
		if x.First <= x.Last {
			r.polls = append(r.polls, o.core.Replicas().Begin(x.Range, neighbors))
		}
	}
	o.requests = append(o.requests, r)
}

// Expire ends the wait: the next call of Tend answers the caller based on the copies that exist then.
func (r *Request) Expire() {
	r.until = time.Time{}
	r.limit = time.Time{}
}

// Tend answers waiting callers, and the neighbors' queries for copies. The event loop calls it in each turn, before it collects
// the core's effects.
func (o *Outbox) Tend(now time.Time) {
	o.serve(now)
	o.tendNeighbor(now)
	if len(o.requests) == 0 && len(o.commits) == 0 && !o.core.Replicas().CommitRequested() {
		return
	}
	o.tendCommits(now)
	o.settle(now)
	o.deadline = o.core.Replicas().Ask(now, o.cfg.Disk != nil)
	for _, r := range o.requests {
		if o.deadline.IsZero() || r.until.Before(o.deadline) {
			o.deadline = r.until
		}
	}
}

// Deadline is when Tend must be called next. The zero time means never.
func (o *Outbox) Deadline() time.Time { return deadline.Earlier(o.deadline, o.neighbor.deadline()) }

func (o *Outbox) settle(now time.Time) {
	var acks *Acks
	if o.cfg.Disk != nil {
		acks = o.cfg.Disk.Borrow()
		defer o.cfg.Disk.Return()
	}
	o.requests = slices.DeleteFunc(o.requests, func(r *Request) bool {
		if r.own != nil && r.own.err != nil && !errors.Is(r.own.err, ErrEvicted) && acks.Err() == nil { // the disk works again
			r.own = acks.ticket(r.Spans)
		}
		late := !now.Before(r.until)
		coming := late && o.expectsCopies(now, r) && !planted.On(planted.IgnoreProgress)
		if coming && now.Before(r.limit) {
			r.until = now.Add(min(reviewEvery, r.limit.Sub(now)))
			late = false
		}
		decided, err := o.decide(r, late)
		if !decided {
			return false
		}
		if short, ok := errors.AsType[*Shortfall](err); ok {
			short.Slow = coming && !r.limit.IsZero()
		}
		if r.own != nil && !r.own.done {
			acks.Cancel(r.own)
		}
		for _, p := range r.polls {
			p.End()
		}
		o.spans.onAnswer(r)
		r.caller.Answer(err)
		return true
	})
}

// expectsCopies reports whether a request still lacks copies at neighbors, and enough neighbors have recently made progress to
// provide them.
func (o *Outbox) expectsCopies(now time.Time, r *Request) (coming bool) {
	needed := r.Copies
	if r.own == nil && !o.cfg.Visitor || r.own != nil && r.own.err == nil {
		needed--
	}
	onlyDisks := o.cfg.Disk != nil
	for _, p := range r.polls {
		lacking := needed - p.Copies(onlyDisks)
		if o.core.Replicas().Coming(p, now.Add(-CopiesWithin), onlyDisks) < lacking {
			return false
		}
		coming = coming || lacking > 0
	}
	return coming
}

// decide returns the answer to a request, if it is known yet. If late is true, there is always an answer.
func (o *Outbox) decide(r *Request, late bool) (decided bool, answer error) {
	have := MaxCopies
	for _, p := range r.polls {
		have = min(have, p.Copies(o.cfg.Disk != nil))
	}
	var diskErr error
	switch {
	case r.own == nil && o.cfg.Visitor: // a short-lived peer's own copy does not count
	case r.own == nil, r.own.done && r.own.err == nil:
		have++
	case r.own.done:
		diskErr = r.own.err
	case late:
		diskErr = errSlowDisk
	default:
		return false, nil
	}
	switch {
	case diskErr != nil && r.keyed:
		return true, &DiskError{needsDisk(diskErr)}
	case have >= r.Copies:
		return true, nil
	case diskErr != nil && r.Copies == 1 && (late || !o.core.Replicas().DiskInReach()):
		return true, &DiskError{diskErr}
	case late:
		return true, &Shortfall{Have: have, Want: r.Copies, Disk: diskErr, Gone: o.gone(r)}
	}
	return false, nil
}

func (o *Outbox) gone(r *Request) bool {
	lacks := func(p *replica.Poll) bool { return !replica.Keeps(o.core.Log(), p.Range) }
	return r.last <= o.core.Published() && slices.ContainsFunc(r.polls, lacks)
}
