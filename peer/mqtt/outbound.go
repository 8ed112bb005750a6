package mqtt

import (
	"context"
	"maps"
	"slices"
	"sync"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/core/mqtt/sessions"
	"hearsay/internal/core/wire"
	"hearsay/peer/node"
)

const (
	// defaultInFlight bounds the messages of QoS 1 that a client has not acknowledged. At the limit its cursor in the log waits.
	defaultInFlight = 64
	// maxInFlight is the most that Config.InFlight can be: half of the packet IDs.
	maxInFlight = 1 << 15
	// maxFlights bounds the messages among those that need no acknowledgement. The cursor waits here too.
	maxFlights = 4096
)

// outbound is what a client has subscribed to, and what is on its way to it.
type outbound struct {
	farEnd        *farEnd                // nil unless the client is the bridge of another site
	window        int                    // how many messages may be in flight
	endsAtConnect map[wire.Origin]uint64 // of a session that resumes: the last message of each publisher then

	mu      sync.Mutex
	changed sync.Cond
	paused  bool
	filters filters // a change needs the session's lock too, so either lock allows reading

	backlogs     []*backlog      // likewise
	overlap      map[string]bool // the IDs of messages that two feeds may bring
	overlapUntil sessions.Second // none of which was sent later

	barriers      []*barrier
	retained      []*retained // wait to be sent, before any message that the feed gives later
	retainedCount int         // of their values
	sys           sysSent

	flights  []flight // in the order of the feed, from the oldest one that is not acknowledged
	inFlight int      // how many of them are not
	lastID   uint16
	progress bool // the client has got messages since the last record of its session

	unfinished map[string]sessions.Flight // of the previous connection, by message ID

	missed, gaps uint64 // of the feed, as far as the server has dealt with them

	waiting   context.Context // of the wait for the feed
	interrupt context.CancelFunc
}

// flight is a message whose acknowledgement is awaited, or that follows such a one.
type flight struct {
	id      uint16        // 0 once it needs no acknowledgement
	message *node.Message // nil unless the session can be resumed
	feed    *node.Feed    // that it is confirmed to; nil for a retained message
	job     *job          // in place of both, for a shared subscription
}

func (o *outbound) init(ctx context.Context) {
	o.changed.L = &o.mu
	o.waiting, o.interrupt = context.WithCancel(ctx)
}

// wake has the sender look at its context.
func (o *outbound) wake() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.changed.Broadcast()
}

func (o *outbound) pause(paused bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.paused = paused
	o.changed.Broadcast()
}

// nextWait returns a context that ends when there is something to do besides the feed.
func (o *outbound) nextWait(ctx context.Context) context.Context {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.waiting.Err() != nil {
		o.waiting, o.interrupt = context.WithCancel(ctx)
	}
	return o.waiting
}

// number gives a PUBLISH of QoS 1 its packet ID. A repeat keeps the one that it had (section 4.4). Any other is unused, since
// there are far fewer flights than IDs.
func (o *outbound) number(p *packet.Packet, m *node.Message) {
	if len(o.unfinished) > 0 {
		id := o.unfinished[m.ID()].ID
		delete(o.unfinished, m.ID())
		if id != 0 && !slices.ContainsFunc(o.flights, func(f flight) bool { return f.id == id }) {
			p.ID = id
			p.Dup = true
			return
		}
	}
	p.ID = o.nextID()
}

func (o *outbound) nextID() uint16 {
	o.lastID = max(o.lastID+1, 1)
	return o.lastID
}

// takeFlights takes those of a record, and returns the topics among them that no filter matches any more.
func (o *outbound) takeFlights(r *sessions.Record) (topics []string) {
	o.lastID = r.LastID
	o.unfinished = map[string]sessions.Flight{}
	for _, f := range r.InFlight {
		o.unfinished[f.Message] = f
		if wire.CheckTopic(f.Topic) == nil && !o.filters.selects(f.Topic) {
			topics = append(topics, f.Topic)
		}
	}
	return topics
}

func (o *outbound) savedFlights() []sessions.Flight {
	list := slices.Collect(maps.Values(o.unfinished))
	for _, f := range o.flights {
		if f.id != 0 && f.job == nil {
			list = append(list, sessions.Flight{ID: f.id, Message: f.message.ID(), Topic: f.message.Topic})
		}
	}
	return list
}

// hasRetainedPending reports whether retained messages wait, or are in flight.
func (o *outbound) hasRetainedPending() bool {
	return o.retainedCount > 0 || slices.ContainsFunc(o.flights, func(f flight) bool { return f.feed == nil && f.job == nil && f.id != 0 })
}

// awaitRoom waits until another flight may begin, and reports whether the connection still lasts. The caller has the lock.
func (c *client) awaitRoom(qos byte) bool {
	o := &c.outbound
	isFull := func() bool { return qos > 0 && o.inFlight >= o.window || len(o.flights) >= o.window+maxFlights }
	if !isFull() {
		return true
	}
	o.mu.Unlock()
	c.out.flush(writeSize)
	o.mu.Lock()
	for isFull() && c.ctx.Err() == nil {
		o.changed.Wait()
	}
	return !isFull()
}

// track notes a message that was sent or passed over. With an ID, it awaits its acknowledgement. The caller has the lock.
func (c *client) track(id uint16, m *node.Message, from *node.Feed) {
	o := &c.outbound
	confirms := c.session.resumable && from != nil && !m.Transient
	switch {
	case id == 0 && !confirms:
	case id == 0 && len(o.flights) == 0:
		from.Confirm(m)
	default:
		f := flight{id: id, feed: from}
		if c.session.resumable {
			f.message = new(*m)
			f.message.Text = nil // it would hold a piece of the log in memory
		}
		o.flights = append(o.flights, f)
	}
	if id != 0 {
		o.inFlight++
	}
}

// trackJob is track for a shared subscription.
func (o *outbound) trackJob(id uint16, j *job) {
	j.needsNoPuback = id == 0
	if id != 0 {
		o.flights = append(o.flights, flight{id: id, job: j})
		o.inFlight++
	}
}

func (c *client) onPuback(id uint16) {
	c.noteReader(id)
	j, oldest := c.outbound.endFlight(id)
	if f := c.outbound.farEnd; f != nil && f.acknowledged.Add(1)%saveAfter == 0 {
		c.session.unsaved.Store(true)
	}
	if j != nil {
		j.member.finish(j)
	}
	if oldest {
		c.shares.reportAlive()
	}
}

// endFlight ends a flight. It returns its job, if it has one, and whether it was the oldest flight.
func (o *outbound) endFlight(id uint16) (j *job, oldest bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	i := slices.IndexFunc(o.flights, func(f flight) bool { return f.id == id })
	if i < 0 {
		return nil, false // for a message of an earlier connection, which comes again
	}
	o.flights[i].id = 0
	o.inFlight--
	j = o.flights[i].job
	o.progress = o.progress || j == nil
	for len(o.flights) > 0 && o.flights[0].id == 0 {
		if f := o.flights[0]; f.message != nil && f.feed != nil {
			f.feed.Confirm(f.message)
		}
		o.flights[0] = flight{}
		o.flights = o.flights[1:]
	}
	o.changed.Broadcast()
	return j, i == 0
}
