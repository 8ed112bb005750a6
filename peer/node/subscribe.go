package node

import (
	"context"
	"iter"
	"slices"
	"sync"
	"time"

	"hearsay/peer/journal"
)

// Message is a message as it is delivered here. Its Text is shared between readers: do not change it.
type Message = journal.Message

// readAhead messages, or readAheadBytes of them, are what a subscription holds for its reader. The rest stay in the
// retained log, where the subscription is a cursor: a reader may be as slow as the log is long.
const (
	readAhead      = 1024
	readAheadBytes = 1 << 20
	readStep       = 64 // messages are taken from the log at a time
)

// reasonSlowReader is why messages were not delivered to a subscription, in MessageStatus.Dropped.
const reasonSlowReader = "slow-reader"

// gapWarnings are what the log says of a gap.
var gapWarnings = map[journal.GapCause]string{
	journal.GapDamaged:  "gap: a reader has lost its position, and may have missed messages",
	journal.GapUnknown:  "gap: a reader may have missed messages, since no peer in reach remembers the time of its position: no neighbor was reached in time, or all peers were restarted, or it is of another mesh",
	journal.GapClock:    "gap: a reader may have missed messages, or get some again, since this machine's clock does not agree with its position; set the clock",
	journal.GapGone:     "gap: a reader may have missed messages that no peer keeps any more: they have expired (see --retain and --retain-bytes), or were lost with a damaged disk or with peers that have none",
	journal.GapCrowded:  "gap: a reader may have missed messages, since its position had no room for all publishers; send through fewer, long-running peers",
	journal.GapRestored: "gap: a reader may have missed messages, since it has read some that no peer in reach has heard of: the data folders were restored from backups, or the peer that has them is off",
	journal.GapEarlier:  "gap: a reader may have missed messages before it last stopped, and no message has shown that yet",
}

// Subscription is the messages delivered since it began, in order. Next, All, Buffered and Position belong to its reader:
// one goroutine at a time may call them. Any goroutine may call Missed, Gaps, Losses and Close.
type Subscription struct {
	node      *Node
	alone     bool   // see Alone
	forgotten string // see Forgotten

	mu              sync.Mutex
	queue           []Message
	bytes           int    // of the texts in queue
	more            bool   // queue is full, and the log may have more
	takes           uint64 // how often the reader has taken queue
	missed          uint64
	gaps            uint64
	transientMissed uint64
	perishes        bool // it has had a message with a time to live
	err             error
	wake            chan struct{}
	losses          chan struct{} // holds a token when missed or gaps has risen

	checkpoint *journal.Checkpoint // for a position that is behind all of queue
	opening    bool                // current values are to follow queue

	lent   []Message // what Next returned last: its memory is the next queue's
	given  int       // how many of lent the reader has
	checks bool      // lent may have a message with a time to live
	untold untold

	catchingUp bool // it has ListenOptions.CatchUp, and Opening has not yet been false

	position *journal.Position // behind the first noted of lent; nil until somebody asks for it
	noted    int

	reader     journal.Reader // of the loop alone
	eventsOnly bool           // likewise
	warnAt     uint64         // at how many missed messages the log is told again; likewise
	noRoom     uint64         // Node.noRoom, when the reader began or was last warned of
}

// SubscribeOptions say what a subscription gets.
type SubscribeOptions struct {
	// Own includes what this node publishes.
	Own bool
	// History begins with all that the mesh still keeps. Otherwise the subscription begins now, whatever Config.History says.
	History bool
	// Gap is for a reader that has lost its position. It is told of a gap, as if Resume had found one.
	Gap bool
}

// Subscribe begins a subscription to what other peers say: from now on, or with Config.History all that is kept. Close it
// when done with it.
func (n *Node) Subscribe() *Subscription {
	return n.SubscribeWith(SubscribeOptions{History: n.cfg.History})
}

// SubscribeAll is Subscribe for what other peers and this one say.
func (n *Node) SubscribeAll() *Subscription {
	return n.SubscribeWith(SubscribeOptions{Own: true, History: n.cfg.History})
}

// SubscribeWith begins a subscription as the options say.
func (n *Node) SubscribeWith(options SubscribeOptions) *Subscription {
	return n.begin(n.startFresh(options))
}

// startFresh returns what sets the reader of a subscription that has no position.
func (n *Node) startFresh(options SubscribeOptions) func(*Subscription, time.Time) {
	return func(s *Subscription, now time.Time) {
		log := n.mesh.Log()
		log.Advance(now)
		if options.History {
			s.reader = log.History(options.Own)
		} else {
			s.reader = log.Tail(options.Own)
		}
		if options.Gap {
			s.reader.FlagGap()
		}
	}
}

// begin begins a subscription; set says where, on the loop.
func (n *Node) begin(set func(s *Subscription, now time.Time)) *Subscription {
	s := &Subscription{node: n, wake: make(chan struct{}, 1), losses: make(chan struct{}, 1)}
	err := n.call(context.Background(), func(now time.Time) {
		set(s, now)
		if !s.eventsOnly {
			s.reader.Transient()
		}
		s.noRoom = n.noRoom()
		n.addSubscription(s)
		n.fill(s)
	})
	if err != nil { // there is no loop any more
		n.after.Lock()
		defer n.after.Unlock()
		set(s, time.Now())
		s.err = err
	}
	return s
}

// Next returns the messages that are there, at least one, in order; it waits for one if need be. The slice is good
// until Next is called again, the messages in it for ever. The error is the context's, or ErrClosed once the node has
// stopped and all is read. One goroutine at a time may call it.
func (s *Subscription) Next(ctx context.Context) ([]Message, error) {
	for {
		batch, err := s.take(ctx)
		if s.checks {
			batch = s.unexpired(batch)
		}
		if len(batch) > 0 || err != nil {
			return batch, err
		}
	}
}

// take is Next without a look at the times to live.
func (s *Subscription) take(ctx context.Context) ([]Message, error) {
	if rest := s.lent[s.given:]; len(rest) > 0 { // All was left before its end
		s.given = len(s.lent)
		return rest, nil
	}
	s.note()
	clear(s.lent)
	s.lent, s.given, s.noted = s.lent[:0], 0, 0
	for {
		s.mu.Lock()
		got, more, err := s.queue, s.more, s.err
		s.checks = s.perishes
		if len(got) > 0 {
			s.queue, s.lent, s.given, s.more, s.bytes = s.lent, got, len(got), false, 0
			s.takes++
		}
		s.mu.Unlock()
		if len(got) > 0 {
			if more {
				s.node.tell(func(time.Time) {})
			}
			return got, nil
		}
		if err != nil {
			if s.drain() {
				continue
			}
			return nil, err
		}
		select {
		case <-s.wake:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// All iterates over the messages until the context or the subscription ends. It can be left and called again.
func (s *Subscription) All(ctx context.Context) iter.Seq[Message] {
	return func(yield func(Message) bool) {
		for {
			batch, err := s.Next(ctx)
			if err != nil {
				return
			}
			s.given -= len(batch)
			for _, m := range batch {
				if m.TTL > 0 && s.node.TimeLeft(&m) <= 0 {
					break // Next passes over it
				}
				s.given++
				if !yield(m) {
					return
				}
			}
		}
	}
}

// Buffered is how many messages All has at hand, for a reader that writes them on in pieces.
func (s *Subscription) Buffered() int { return len(s.lent) - s.given }

// Missed is how many messages were gone from the retained log before they could be read. Message.Missed says where.
func (s *Subscription) Missed() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.missed
}

// TransientMissed is Missed for transient messages, which count only here. Message.TransientMissed says where.
func (s *Subscription) TransientMissed() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.transientMissed
}

// Gaps is how often the subscription has learned that messages may be missing, and not how many. It rises even if no message
// follows. Message.Gap says where.
func (s *Subscription) Gaps() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.gaps
}

// Losses receives a value after Missed or Gaps has risen, even if no message follows. Rises that nobody has received yet
// are one value. The channel is never closed.
func (s *Subscription) Losses() <-chan struct{} { return s.losses }

// waiting is how many messages were taken from the log and not yet by the reader.
func (s *Subscription) waiting() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return uint64(len(s.queue))
}

// Close ends the subscription.
func (s *Subscription) Close() {
	s.node.tell(func(time.Time) { s.node.removeSubscription(s) })
	s.end(ErrClosed)
}

func (s *Subscription) end(err error) {
	s.mu.Lock()
	if s.err == nil {
		s.err = err
	}
	s.mu.Unlock()
	s.signal()
}

func (s *Subscription) signal() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// drain gets what is left in the log once the node has stopped, when there is no loop any more to fill the queue.
func (s *Subscription) drain() bool {
	select {
	case <-s.node.stop:
	default:
		return false // it was closed by its reader
	}
	s.node.after.Lock()
	defer s.node.after.Unlock()
	s.node.fill(s)
	return len(s.queue) > 0
}

// fill gives a subscription what comes next in the log, as far as its queue has room. The loop calls it at the end of
// each turn, and when a reader has taken a queue that did not hold everything.
func (n *Node) fill(s *Subscription) {
	s.mu.Lock()
	before, missed, gaps := len(s.queue), s.missed, s.gaps
	n.mesh.Log().Read(&s.reader, nil, 0) // counts what a reader with a full queue has missed
	for !s.more {
		had := len(s.queue)
		if had >= readStep && cap(s.queue) < had+readStep { // append would leave many smaller queues behind
			s.queue = slices.Grow(s.queue, min(3*had, readAhead+readStep-had))
		}
		if s.queue = n.mesh.Log().Read(&s.reader, s.queue, had+readStep); len(s.queue) == had {
			break
		}
		for i := had; i < len(s.queue); i++ {
			s.bytes += len(s.queue[i].Text)
			s.perishes = s.perishes || s.queue[i].TTL > 0
		}
		s.more = len(s.queue) >= readAhead || s.bytes >= readAheadBytes
	}
	s.missed = s.reader.Missed
	s.gaps = s.reader.Gaps
	n.transient.missed += s.reader.TransientMissed() - s.transientMissed
	s.transientMissed = s.reader.TransientMissed()
	s.checkpoint = s.reader.Checkpoint()
	s.opening = s.reader.Opening()
	news := before == 0 && len(s.queue) > 0
	s.mu.Unlock()
	if news {
		s.signal()
	}
	if s.reader.Gaps > gaps || s.reader.Missed > missed {
		select {
		case s.losses <- struct{}{}:
		default:
		}
	}
	if s.reader.Gaps > gaps {
		n.gaps += s.reader.Gaps - gaps
		n.warn(gapWarnings[s.reader.Cause])
	}
	if lost := s.reader.Missed - missed; lost > 0 {
		n.unread += lost
		if s.reader.Missed >= s.warnAt {
			s.warnAt = 2 * s.reader.Missed
			n.log.Warn(n.whyMissed(s), "missed", s.reader.Missed)
		}
	}
}

// noRoom is how many old messages have come and found the log full of newer ones.
func (n *Node) noRoom() uint64 { return n.mesh.Log().Limits()["no-room"] }

// whyMissed is what the log says of messages that a reader has missed.
func (n *Node) whyMissed(s *Subscription) string {
	if count := n.noRoom(); count > s.noRoom {
		s.noRoom = count
		return "a reader has missed old messages that came late, since the log had no room for them beside newer ones: raise --retain-bytes"
	}
	return "a reader came too late for messages that are no longer kept; it goes on with what is left"
}
