package node

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"hearsay/internal/outbox"
	"hearsay/peer/journal"
	"hearsay/peer/mesh"
	"hearsay/peer/plumtree"
	"hearsay/peer/wire"
)

// Transient messages have a queue of their own. So they never wait for the disk, and a flood of them holds back no event.

const (
	// ownTopics is how the topics of the peers' own transient messages begin.
	ownTopics = "$hearsay/"
	// olderWarnEvery is how often the log repeats that a neighbor of an earlier release gets no transient messages.
	olderWarnEvery = time.Hour
)

var errLaneBusy = errors.New("other peers cannot take more transient messages just now")

// TransientStatus counts transient messages since the start. They count nowhere in MessageStatus.
type TransientStatus struct {
	Published     uint64 `json:"published"`
	Delivered     uint64 `json:"delivered"`  // from others
	Duplicates    uint64 `json:"duplicates"` // copies received beyond the first
	Relayed       uint64 `json:"relayed"`    // copies sent
	Lost          uint64 `json:"lost"`       // known to exist, and gone before they came
	Missed        uint64 `json:"missed"`     // by readers on this machine
	Retained      uint64 `json:"retained"`   // kept for half a minute, for neighbors that were cut off
	RetainedBytes int64  `json:"retained_bytes"`
}

func transientStatus(t *plumtree.Stats) TransientStatus {
	return TransientStatus{
		Published: t.Published, Delivered: t.Delivered, Duplicates: t.Duplicates, Relayed: t.Relayed, Lost: t.Lost,
		Retained: t.Retained, RetainedBytes: int64(t.RetainedBytes),
	}
}

// transient is the node's part in the second lane.
type transient struct {
	outgoing outgoing
	topics   []wire.Filter // Config.TransientTopics
	sent     atomic.Uint64 // the count of the last message that a caller has sent, for Flush

	// Of the loop alone.
	reader   *journal.Reader // of the peers' own messages; nil until the lane opens
	read     []Message       // reused
	missed   uint64          // by subscriptions
	end      journal.Place   // of the lane's log, when it was last looked at
	warnedAt time.Time       // of a neighbor of an earlier release
}

func (n *Node) startTransient() {
	t := &n.transient
	t.topics, _ = parseFilters(n.cfg.TransientTopics) // withDefaults has checked them
	t.outgoing.ready = n.outgoing.ready
	t.outgoing.transient = true
	t.outgoing.Queue = outbox.NewQueue(n.cfg.RetainBytes / mesh.TransientShare)
	n.renumberTransient()
}

func (n *Node) renumberTransient() {
	q := &n.transient.outgoing
	q.mu.Lock()
	defer q.mu.Unlock()
	q.Renumber(outbox.ID{Origin: n.mesh.TransientSelf(), Seq: n.mesh.NextTransient()})
}

// classify decides the kind of a post.
func (n *Node) classify(p *Post) {
	matches := func(f wire.Filter) bool { return f.Match(p.Topic) }
	if len(n.transient.topics) > 0 && p.Key == "" && slices.ContainsFunc(n.transient.topics, matches) {
		p.Transient = true
	}
	if p.Transient && strings.HasPrefix(p.Topic, ownTopics) {
		p.Hidden = true
	}
}

// queueFor is the queue of a post's kind.
func (n *Node) queueFor(p *Post) *outgoing {
	if p.Transient {
		return &n.transient.outgoing
	}
	return &n.outgoing
}

// TimeLeft is how long a message that this node has delivered has until its time to live ends: 0 or less if that is over. It
// counts by age, and no wall clock matters. For a message without a time to live it is the longest Duration.
func (n *Node) TimeLeft(m *Message) time.Duration {
	if m.TTL == 0 {
		return math.MaxInt64
	}
	return m.TimeLeft(n.clock.now())
}

// sendOnLoop is Send for a transient message that is no value, on the loop. It never waits, and may fail with errLaneBusy.
// Without a parent the message is not traced.
func (n *Node) sendOnLoop(p Post, parent wire.Context) (Receipt, error) {
	return n.queueOnLoop(p, parent, parent.Valid()) // heartbeats would outnumber all other traces
}

// queueOnLoop is sendOnLoop for a caller that decides whether the message may be traced.
func (n *Node) queueOnLoop(p Post, parent wire.Context, mayTrace bool) (Receipt, error) {
	p.Transient = true
	n.classify(&p)
	if err := p.Check(); err != nil {
		return Receipt{}, fmt.Errorf("a message of the peer itself: %w", err)
	}
	q := &n.transient.outgoing
	q.mu.Lock()
	defer q.mu.Unlock()
	switch {
	case q.closed:
		return Receipt{}, ErrClosed
	case q.room != nil:
		return Receipt{}, errLaneBusy
	}
	receipt := n.add(q, p.head(), p.Text, parent, "")
	if !mayTrace {
		q.Untrace()
	}
	return receipt, nil
}

// publishTransient publishes the transient messages that wait, in order, until the core is busy.
func (n *Node) publishTransient() {
	q := &n.transient.outgoing
	for range 2 { // the second time those that came while the core was busy
		wasBusy := q.Taken.Len() > 0
		if q.take(); q.Taken.Len() == 0 {
			return
		}
		now := n.clock.now()
		for i := range q.Taken.Len() {
			err := n.publishOneTransient(now, i)
			if errors.Is(err, plumtree.ErrBusy) {
				q.Taken.Drop(i)
				return
			}
			if err != nil {
				panic("node: the core refused a transient message that was checked: " + err.Error())
			}
		}
		q.Taken.Drop(q.Taken.Len())
		if !wasBusy {
			return
		}
	}
}

func (n *Node) publishOneTransient(now time.Time, i int) error {
	m, body := n.transient.outgoing.Taken.At(i)
	if m.Kind == outbox.Untraced {
		return n.mesh.PublishTransientUntraced(now, body)
	}
	return n.mesh.PublishTransient(now, n.acceptedAt(m, now), body, m.Kind == outbox.Headed, m.Parent)
}

// tendTransient runs after each turn. It hands the peers' own messages to onTransient.
func (n *Node) tendTransient() {
	t := &n.transient
	lane := n.mesh.Log().Lane()
	if lane == nil {
		return
	}
	if t.reader == nil {
		reader := lane.Delivered(true)
		own, _ := wire.ParseFilter(ownTopics + "#") // it is one
		lane.Select(&reader, []wire.Filter{own}, false)
		t.reader = &reader
	}
	t.read = lane.Read(t.reader, t.read[:0], math.MaxInt)
	for i := range t.read {
		n.onTransient(&t.read[i])
	}
	clear(t.read)
	if end := lane.End(); end != t.end {
		t.end = end
		n.warnOfOlder()
	}
}

// warnOfOlder says that a neighbor has no part in the transient messages that flow.
func (n *Node) warnOfOlder() {
	t := &n.transient
	conn, _ := n.mesh.Older()
	if now := n.mesh.Log().Now(); n.conns[conn] != nil && (t.warnedAt.IsZero() || now.Sub(t.warnedAt) >= olderWarnEvery) {
		t.warnedAt = now
		n.log.Warn("a neighbor is of an earlier release, so it neither gets nor passes on transient messages, requests and presence: upgrade it", "peer", n.conns[conn].name)
	}
}
