package plumtree

import (
	"errors"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/planted"
	"hearsay/internal/core/wire"
)

// The errors of Publish.
var (
	ErrTooLong = errors.New("the message is too long")
	ErrBusy    = errors.New("other peers cannot accept more messages right now")
)

// A publisher that hears of a mark or message in its name that is not its own goes on as a new origin, at most once a second.

const (
	// renewEvery is how often a new epoch may begin, since each costs every peer an entry in its table of origins.
	renewEvery = time.Second
	// forgeryWindow is how many of our latest messages are compared with copies that come back.
	forgeryWindow = 512
)

// epoch is the state of the origin as which we publish.
type epoch struct {
	beginsAt instant // when it began, or may begin
	forged   bool    // a neighbor has messages of it that are not ours
}

// Publish sends body to every peer, as the next message of this one: number Next of origin Self. Its context is a span in
// parent's trace if that is valid, or else the first of a trace that follows from its number. Publish refuses rather than
// drops: with ErrTooLong, or with ErrBusy while some peer cannot take more and before a new epoch may begin.
func (t *Tree) Publish(now time.Time, body []byte, parent wire.Context) error {
	return t.PublishSince(now, now, body, parent)
}

// PublishSince is Publish for a message whose age counts from when it was accepted.
func (t *Tree) PublishSince(now, accepted time.Time, body []byte, parent wire.Context) error {
	var waited time.Duration
	if accepted != now { // only a message with a time to live costs the subtraction
		waited = max(now.Sub(accepted), 0)
	}
	return t.publish(now, waited, body, parent, t.cfg.Sample != nil || parent.Valid())
}

// PublishUntraced is Publish for a message that is never traced.
func (t *Tree) PublishUntraced(now time.Time, body []byte) error {
	return t.publish(now, 0, body, wire.Context{}, false)
}

func (t *Tree) publish(now time.Time, waited time.Duration, body []byte, parent wire.Context, mayTrace bool) error {
	t.Advance(now)
	if len(body) > wire.MaxBody {
		return ErrTooLong
	}
	if t.now < t.epoch.beginsAt {
		return ErrBusy
	}
	if !t.handoff.leaving && !t.flow.admit(len(body)) {
		return ErrBusy
	}
	o := t.self
	published := t.now - min(waited, t.cfg.Retain)
	m := wire.Msg{Time: t.clock(published), Hops: 1, Number: o.Slot, Seq: t.Next(), Body: body}
	if planted.On(planted.ReuseSequence) && o.Upto%50 == 49 {
		m.Seq--
	}
	var ctx wire.Context
	if mayTrace {
		ctx = wire.MessageContext(o.ID, m.Seq, parent)
		ctx.Sampled = t.cfg.Sample != nil && t.cfg.Sample(parent, ctx.Trace)
		if ctx.Sampled && t.cfg.Admit != nil {
			ctx.Sampled = t.cfg.Admit(now)
		}
	}
	if ctx.Sampled || parent.Valid() {
		m.Context = ctx // its span is this hop's, too
	}
	t.log.Append(&o.Origin, journal.Entry{Published: published, Before: min(o.Published, published), Flags: journal.Own}, &m, t.now)
	t.repair.announce.onMessage(o, true)
	o.movedAt = t.now
	t.handoff.takeResponsibility()
	t.stats.Published++
	if ctx.Sampled {
		t.out.Events = append(t.out.Events, t.describe(Event{
			Kind: Published, Start: t.when(t.now), End: t.when(t.now), Context: ctx, Parent: parent,
			Origin: o.ID, From: o.Upto, Seq: o.Upto, Links: t.push.relays(o, o.Upto),
		}, body))
	}
	return nil
}

// Self is the origin of what is published here, and Next the number of the next message.
func (t *Tree) Self() wire.Origin { return t.self.ID }
func (t *Tree) Next() uint64      { return t.self.Upto + 1 }

// Forged reports whether somebody speaks in our name: a neighbor has messages of ours that we never published. What we say
// next would be taken for a duplicate, so the caller begins a new epoch with Renew.
func (t *Tree) Forged() bool { return t.epoch.forged }

// forged reports, and notes, that a mark or message in our name is not ours. When another peer is quicker to use our next
// number, its message and ours cross on the way, so recent texts are compared. In a former epoch it does no harm.
func (t *Tree) forged(o *origin, seq uint64, m *wire.Msg) bool {
	if !o.Own {
		return false
	}
	if seq <= o.Upto {
		recent := m != nil && o.Upto-seq <= forgeryWindow
		if !recent || !t.log.Differs(&o.Origin, seq, m.Body) {
			return false
		}
	}
	t.stats.Limits["forged"]++
	if o == t.self {
		t.epoch.forged = true
	}
	return true
}

// Renew has us publish as another origin from now on, whose name nobody can guess. The messages of the former one stay
// good. If that one began within the last second, Publish refuses until the second is over. So a peer that forges all the
// time makes messages late, and takes the place of few.
func (t *Tree) Renew(now time.Time, self wire.Origin) {
	t.Advance(now)
	t.epoch = epoch{beginsAt: max(t.now, t.epoch.beginsAt+renewEvery)}
	t.self = t.meet(self, t.cfg.Name)
	t.self.Own = true
	t.self.Local = true
}
