package mqtt

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/core/read/group"
	"hearsay/internal/core/wire"
	"hearsay/peer/internal/format/access"
	"hearsay/peer/node"
)

const (
	// maxMembers bounds the shared subscriptions of a server's connected clients. Each takes one of the node's tokens, and a reader
	// for each of its shards. A further one is refused.
	maxMembers = 500
	// defaultMemberWindow is for a client without a Receive Maximum. It is Mosquitto's. A member hands work over to a new one only
	// when it has confirmed so many messages.
	defaultMemberWindow = 20
	// shardWithin is how long SUBACK waits for a first shard, without which transient messages pass a member by. A standby gets none.
	shardWithin = time.Second
)

var errMembers = refuse(causeQuota, packet.QuotaExceeded,
	"this peer's clients have %d shared subscriptions, which is the limit: use wildcards, or connect to another peer", maxMembers)

// member is a client's place in the consumer group of one shared subscription. It delivers on a goroutine of its own.
type member struct {
	client *client
	group  string // the subscription's text
	topics wire.Filter
	leave  context.CancelFunc

	asked   bool          // a SUBACK waits for it; under the lock of outbound
	joined  chan struct{} // closed once it works, stands by or has ended
	refusal *refusal      // for that SUBACK; set before
	worker  atomic.Pointer[node.Worker]

	// The holder of mu may wait for the node's loop, so it must have no other lock.
	mu        sync.Mutex
	jobs      []*job        // in the order of the worker, from the oldest one that is not confirmed
	confirmed chan struct{} // gets a value when there are fewer
}

// job is a message that a member has taken from its group.
type job struct {
	member        *member
	needsNoPuback bool // it went out at QoS 0, or was skipped
	finished      bool
}

func (sh *shares) startMember(text string) *member {
	c := sh.client
	topics, _ := topicsOf(text) // SUBSCRIBE has checked it
	ctx, leave := context.WithCancel(c.ctx)
	m := &member{client: c, group: text, topics: topics, leave: leave, joined: make(chan struct{}), confirmed: make(chan struct{}, 1)}
	c.server.wg.Go(func() { m.run(ctx) })
	return m
}

// ackTimeout is how long the client may have jobs and acknowledge none. MQTT has no packet for "still working", so the client sets
// this by its keep-alive. That is also all the time that a handler has if it blocks its library.
func (sh *shares) ackTimeout() time.Duration { return max(sh.client.keepAlive, group.DefaultPatience) }

func (m *member) run(ctx context.Context) {
	c := m.client
	defer c.server.members.Add(-1)
	w, err := m.join(ctx, c.server.members.Add(1))
	if err != nil {
		c.shares.refuseMember(ctx, m, refusalOf(err))
		close(m.joined)
		return
	}
	defer w.Close()
	m.worker.Store(w)
	if c.server.maxAttempts() > 0 {
		m.onLoop((*group.Member).CountCrashes)
		defer m.countCrash()
	}
	close(m.joined)
	switch err := m.deliver(ctx, w); {
	case errors.Is(err, node.ErrMemberSilent):
		c.end(refuse(causeStalled, packet.Administrative,
			"the client has acknowledged no message of %.64q for %v, so other members get them: for longer jobs, raise its keep-alive", m.group, c.shares.ackTimeout()))
	case err != nil && ctx.Err() == nil:
		c.end(refusalOf(err))
	default:
		m.drain()
	}
}

// join joins the group. The count is that of the server's members, with this one.
func (m *member) join(ctx context.Context, count int64) (*node.Worker, error) {
	if count > maxMembers {
		return nil, errMembers
	}
	c := m.client
	w, err := c.server.node.Join(ctx, node.GroupOptions{
		Name: m.group, Topics: []string{m.topics.String()}, Share: true, Temporary: !c.session.persistent,
		Window: c.shares.window, Patience: c.shares.ackTimeout(), Label: c.id,
	})
	if err != nil {
		return nil, err
	}
	if working, changed := w.Working(); !working {
		select {
		case <-changed:
		case <-time.After(shardWithin):
		case <-ctx.Done():
		}
	}
	return w, nil
}

// deliver sends the client its share, until the member or the subscription ends.
func (m *member) deliver(ctx context.Context, w *node.Worker) error {
	s := sender{client: m.client}
	var toldMissed, toldGaps uint64
	for {
		batch, err := w.Next(ctx)
		if err != nil {
			return err
		}
		if missed, gaps := w.Lost(); missed != toldMissed || gaps != toldGaps {
			s.reportLosses(missed-toldMissed, gaps-toldGaps)
			toldMissed = missed
			toldGaps = gaps
		}
		if whole, err := m.sendBatch(ctx, &s, batch, s.server.core.Crashes(w)); !whole || err != nil {
			return err
		}
	}
}

// sendBatch sends the suspects of a batch alone, and the messages between them together. It returns what sendJobs does.
func (m *member) sendBatch(ctx context.Context, s *sender, batch []node.Message, crashes map[int]int) (whole bool, err error) {
	next := 0
	for i := range batch {
		if !s.server.isSuspect(&batch[i], crashes[i]) {
			continue
		}
		if whole := m.sendJobs(ctx, s, batch[next:i]); !whole {
			return false, nil
		}
		next = i + 1
		if whole, err := m.sendSuspect(ctx, s, batch[i:next], crashes[i]); !whole || err != nil {
			return false, err
		}
	}
	return m.sendJobs(ctx, s, batch[next:]), nil
}

// sendJobs reports false if the rest of the batch is for other members.
func (m *member) sendJobs(ctx context.Context, s *sender, batch []node.Message) (whole bool) {
	var jobs []*job
	for i := range batch {
		message := &batch[i]
		g, subscribed := m.grantOf(message)
		if !subscribed || ctx.Err() != nil {
			break
		}
		s.gap = s.gap || message.Gap
		s.job = m.begin()
		s.send(message, g, nil)
		jobs = append(jobs, s.job)
	}
	whole = len(jobs) == len(batch)
	jobs = slices.DeleteFunc(jobs, func(j *job) bool { return !j.needsNoPuback })
	if len(jobs) == 0 {
		s.out.flush(writeSize)
	} else if s.out.flushAll() {
		m.finish(jobs...)
	}
	return whole
}

func (m *member) grantOf(message *node.Message) (g grant, subscribed bool) {
	c := m.client
	outdated := !message.Kept && c.server.isOutdatedWill(message)
	c.outbound.mu.Lock()
	defer c.outbound.mu.Unlock()
	s := c.outbound.filters.Get(m.group)
	if s == nil || !c.may(access.Read, message.Topic) {
		return g, false
	}
	if !outdated {
		g.add(s, message)
	}
	return g, true
}

func (m *member) begin() *job {
	m.mu.Lock()
	defer m.mu.Unlock()
	j := &job{member: m}
	m.jobs = append(m.jobs, j)
	return j
}

// finish notes jobs as done, and confirms those before which none is open.
func (m *member) finish(jobs ...*job) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, j := range jobs {
		j.finished = true
	}
	count := 0
	for count < len(m.jobs) && m.jobs[count].finished {
		count++
	}
	if count == 0 {
		return
	}
	clear(m.jobs[:count])
	m.jobs = m.jobs[count:]
	_ = m.worker.Load().Confirm(count) // each job is a message of Next
	select {
	case m.confirmed <- struct{}{}:
	default:
	}
}

// drain waits for the acknowledgements of a client that has left the group and is still connected, so that no job is repeated.
func (m *member) drain() {
	for m.hasJobs() {
		select {
		case <-m.confirmed:
		case <-time.After(m.client.shares.ackTimeout()):
			return
		case <-m.client.ctx.Done():
			return
		}
	}
}

func (m *member) hasJobs() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.jobs) > 0
}
