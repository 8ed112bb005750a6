package mqtt

import (
	"context"
	"slices"
	"sync"

	"hearsay/peer/node"
)

const (
	// maxInFlight bounds the messages of QoS 1 that a client has not acknowledged. At the limit its cursor in the log waits.
	maxInFlight = 64
	// maxFlights bounds those, together with the messages behind them that need no acknowledgement. The cursor waits here too.
	maxFlights = 4096
)

// outbound is what a client has subscribed to, and what is on its way to it.
type outbound struct {
	window  int // how many messages may be in flight
	noLocal int // subscriptions with that option; of the reader alone

	mu      sync.Mutex
	changed sync.Cond
	paused  bool
	filters filters // a change needs the session's lock too, so either lock allows reading

	barriers      []*barrier
	retained      []*retained // wait to be sent, before any message that the feed gives later
	retainedCount int         // of their values

	flights  []flight // in the order of the feed, from the oldest one that is not acknowledged
	inFlight int      // how many of them are not
	lastID   uint16
	progress bool // the client has got messages since the last record of its session

	missed, gaps uint64 // of the feed, as far as the server has dealt with them

	waiting   context.Context // of the wait for the feed
	interrupt context.CancelFunc
}

// flight is a message whose acknowledgement is awaited, or that follows such a one.
type flight struct {
	id       uint16        // 0 once it needs no acknowledgement
	message  *node.Message // to be confirmed to the feed; nil if that is not needed
	retained bool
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

// nextID is unused, since there are far fewer flights than IDs.
func (o *outbound) nextID() uint16 {
	o.lastID = max(o.lastID+1, 1)
	return o.lastID
}

// owesRetained reports whether retained messages wait, or are in flight.
func (o *outbound) owesRetained() bool {
	return o.retainedCount > 0 || slices.ContainsFunc(o.flights, func(f flight) bool { return f.retained && f.id != 0 })
}

// awaitRoom waits until another flight may begin, and reports whether the connection still lasts. The caller has the lock.
func (c *client) awaitRoom(qos byte) bool {
	o := &c.outbound
	isFull := func() bool { return qos > 0 && o.inFlight >= o.window || len(o.flights) >= maxFlights }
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
func (c *client) track(id uint16, m *node.Message, atStart bool) {
	o := &c.outbound
	confirms := c.session.resumable && !atStart && !m.Transient
	switch {
	case id == 0 && !confirms:
	case id == 0 && len(o.flights) == 0:
		c.feed.Confirm(m)
	default:
		f := flight{id: id, retained: atStart}
		if confirms {
			f.message = new(*m)
			f.message.Text = nil // it would hold a piece of the log in memory
		}
		o.flights = append(o.flights, f)
	}
	if id != 0 {
		o.inFlight++
	}
}

func (c *client) onPuback(id uint16) {
	o := &c.outbound
	o.mu.Lock()
	defer o.mu.Unlock()
	i := slices.IndexFunc(o.flights, func(f flight) bool { return f.id == id })
	if i < 0 {
		return // for a message of an earlier connection, which comes again
	}
	o.flights[i].id = 0
	o.inFlight--
	o.progress = true
	for len(o.flights) > 0 && o.flights[0].id == 0 {
		if m := o.flights[0].message; m != nil {
			c.feed.Confirm(m)
		}
		o.flights[0] = flight{}
		o.flights = o.flights[1:]
	}
	o.changed.Broadcast()
}
