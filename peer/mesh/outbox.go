package mesh

import (
	"time"

	"hearsay/internal/outbox"
	"hearsay/internal/segment"
	"hearsay/peer/journal"
)

// Outbox saves a peer's log and acknowledges its messages, for a shell that has no goroutines. It decides
// nothing itself: the rules are the same code that the node runs.
//
// The shell calls Feed after each turn. It calls Step soon after Feed has reported records, while Awaited, and at the saver's deadline.
//
// Deprecated: Nothing uses it. Use package node, or lab/sim for a peer without goroutines.
type Outbox struct {
	mesh   *Mesh
	saver  *segment.Saver
	feeder outbox.Feeder
	acks   outbox.Acks

	acknowledged func(seq uint64)
	reported     uint64    // the count of the last message that has been looked at for acknowledged
	asked        uint64    // the count of the last message at the last call of Sync
	answered     []*caller // whose functions have yet to be called
}

// caller is a call of Sync.
type caller struct {
	outbox *Outbox
	done   func(error)
	err    error
}

// Answer puts the answer aside, since done may use the peer.
func (c *caller) Answer(err error) {
	c.err = err
	c.outbox.answered = append(c.outbox.answered, c)
}

// NewOutbox returns the outbox of a peer that has just been restored from the saver's folder. It calls acknowledged with the number
// of each own message, as soon as a caller would be told that it is saved. The peer must stay in one epoch.
//
// Deprecated: See [Outbox].
func (m *Mesh) NewOutbox(now time.Time, saver *journal.Saver, acknowledged func(seq uint64)) *Outbox {
	log := outbox.NewCursor(m.Log())
	return &Outbox{mesh: m, saver: saver, feeder: outbox.NewFeeder(log, now), acks: outbox.NewAcks(m.Log().Limit), acknowledged: acknowledged}
}

// Feed gives the saver what is new in the log, as far as it has room, and reports whether it got anything.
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

// Sync calls done once the messages since its last call are synced, and at least the last one; or with the reason why they are not.
// Calls are answered in their order, and perhaps at once.
func (o *Outbox) Sync(done func(error)) {
	last := o.mesh.Published()
	messages := outbox.Span{First: min(o.asked+1, last), Last: last}
	o.asked = last
	o.acks.Wait([]outbox.Span{messages}, &caller{outbox: o, done: done})
	o.callBack()
}

// Awaited reports whether a caller waits for the saver to sync.
func (o *Outbox) Awaited() bool { return o.acks.Awaited() }

// Step has the saver write, and answers callers. Without sync, the saver syncs only if that is due anyway.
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
