package mesh

import (
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/segment"
	"hearsay/internal/core/send/outbox"
)

// Outbox saves a peer's log and acknowledges its messages, for a caller that drives the peer without goroutines. It runs the
// same code as package node.
//
// The caller calls Feed after each turn of its event loop. It calls Step soon after Feed has returned true, while Awaited
// returns true, and at the saver's deadline.
//
// Deprecated: Nothing uses it. Use package node, or lab/internal/sim for a peer without goroutines.
type Outbox struct {
	mesh   *Mesh
	saver  *segment.Saver
	feeder outbox.Feeder
	acks   outbox.Acks

	acknowledged func(seq uint64)
	reported     uint64    // how many own messages Step has checked for a call of acknowledged
	asked        uint64    // how many messages had been published at the last call of Sync
	answered     []*caller // calls of Sync that have a result, but whose callbacks have not run yet
}

// caller is a call of Sync.
type caller struct {
	outbox *Outbox
	done   func(error)
	err    error
}

// Answer stores the result instead of calling done immediately, because done may call back into the peer.
func (c *caller) Answer(err error) {
	c.err = err
	c.outbox.answered = append(c.outbox.answered, c)
}

// NewOutbox returns the outbox of a peer that has just been restored from the saver's folder. The outbox calls acknowledged
// with the sequence number of each message of this peer, as soon as the message can be acknowledged as saved. The peer must
// stay in one epoch.
//
// Deprecated: See [Outbox].
func (m *Mesh) NewOutbox(now time.Time, saver *journal.Saver, acknowledged func(seq uint64)) *Outbox {
	log := outbox.NewCursor(m.Log())
	return &Outbox{mesh: m, saver: saver, feeder: outbox.NewFeeder(log, now), acks: outbox.NewAcks(m.Log().Limit), acknowledged: acknowledged}
}

// Feed passes new log records to the saver until the saver is full. It reports whether it passed any.
func (o *Outbox) Feed() (fed bool) {
	for {
		o.feeder.Feed(&o.acks, o.mesh.Self())
		if !o.acks.Pending() || o.saver.Full() {
			return fed
		}
		records, _ := o.acks.Take()
		o.saver.Add(records)
		fed = true
	}
}

// Sync calls done once all messages published since the previous call of Sync are synced to disk. That always includes the
// last published message. If they cannot be synced, done receives the error. Callbacks run in the order of the calls, possibly
// before Sync returns.
func (o *Outbox) Sync(done func(error)) {
	last := o.mesh.Published()
	messages := outbox.Span{First: min(o.asked+1, last), Last: last}
	o.asked = last
	o.acks.Wait([]outbox.Span{messages}, &caller{outbox: o, done: done})
	o.callBack()
}

// Awaited reports whether a caller waits for the saver to sync.
func (o *Outbox) Awaited() bool { return o.acks.Awaited() }

// Step lets the saver write, and runs the callbacks of completed Sync calls. If sync is false, the saver syncs only when a
// sync is due.
func (o *Outbox) Step(now time.Time, sync bool) {
	o.acks.Settle(o.saver, o.saver.Step(now, sync))
	for o.reported < o.acks.Synced() {
		o.reported++
		if o.acks.Acknowledged(o.reported) {
			later := o.mesh.Published() - o.reported
			o.acknowledged(o.mesh.Next() - 1 - later)
		}
	}
	o.callBack()
}

func (o *Outbox) callBack() {
	for len(o.answered) > 0 {
		first := o.answered[0]
		o.answered = o.answered[1:]
		first.done(first.err)
	}
}
