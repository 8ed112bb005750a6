package watch

import (
	"hash/crc32"
	"strings"
	"time"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/kit/otlp"
	"hearsay/peer/api"
)

// ledger is the part that books each publication and delivery: in the message, in the receipts of the peer, and in the totals.
// It finds the deliveries that should not have been, and closes a message when nothing more is expected of it.
//
// Invariant: a publication or a delivery counts once, whether its event or its span comes first.
type ledger struct {
	env      *environment
	events   *eventLog
	roster   *roster
	steady   *steadyState
	messages *messageLog
	tables   *valueTables
	expected *expectations

	measures measures          // the totals, of which the figures are made
	byPeer   map[int]*receipts // what the present run of each peer has published and received
	saves    bool              // the peers have data folders, or acknowledge as if they had
}

func newLedger(env *environment, events *eventLog, ros *roster, steady *steadyState, messages *messageLog, tables *valueTables, expected *expectations) *ledger {
	return &ledger{
		env: env, events: events, roster: ros, steady: steady, messages: messages, tables: tables, expected: expected,
		measures: measures{slowest: -1}, byPeer: map[int]*receipts{}, saves: env.cfg.Data,
	}
}

// receipts are what the ledger has booked for one run of a peer.
type receipts struct {
	logged     uint64                  // how many messages the run has published or delivered, which is how many its log has taken
	seqs       map[string]lastDelivery // the message that the run delivered last, by origin
	forgotten  backlog                 // the forgotten messages that the run lacks
	unexpected int                     // how many of the run's deliveries should not have been made
}

// lastDelivery is the newest message of one origin that a peer has delivered.
type lastDelivery struct {
	seq uint64
	at  time.Time
}

// receiptsOf returns those of a peer's present run.
func (led *ledger) receiptsOf(p *place) *receipts {
	got := led.byPeer[p.Number]
	if got == nil {
		got = &receipts{seqs: map[string]lastDelivery{}}
		led.byPeer[p.Number] = got
	}
	return got
}

// logged is how many messages the present run of a peer has published or delivered.
func (led *ledger) logged(number int) uint64 {
	if got := led.byPeer[number]; got != nil {
		return got.logged
	}
	return 0
}

// started begins the receipts of a new run.
func (led *ledger) started(p *place, at time.Time) {
	delete(led.byPeer, p.Number)
	led.reopenFor(p, at)
}

// messageOrNew returns the message with that ID. If it is new, the lab has heard of it at that time.
func (led *ledger) messageOrNew(id string, at time.Time) *message {
	msg := led.messages.get(id)
	if msg == nil {
		msg = led.messages.add(id, at)
		led.messages.trim(led.env.cfg.Messages, led.forget)
	}
	return msg
}

// markProbe notes that a message is the lab's own.
func (led *ledger) markProbe(id string) {
	msg := led.messageOrNew(id, led.env.now)
	msg.probe = true
	led.messages.touch(msg, led.env.now)
}

// countUnexpected counts a wrong delivery that the fleet has found itself.
func (led *ledger) countUnexpected() { led.measures.unexpected++ }

// takePublication takes the publisher's report of a message.
func (led *ledger) takePublication(msg *message, e *fleet.Event) {
	msg.reported = true
	led.describe(msg, e.Message)
	msg.origin = runRef{e.Peer, e.Run}
	msg.ttl = time.Duration(e.Message.TTLMS) * time.Millisecond
	if p := led.roster.known(e.Peer); p != nil && e.Run == 0 {
		msg.origin.run = p.Run
	}
	msg.dateByPublisher(e)
	if p := led.roster.known(e.Peer); p != nil {
		led.noteValue(p, msg)
		msg.ordinal = led.nextOrdinal(p, msg)
	}
	led.publish(msg)
	led.steady.notePublication(e.At)
	led.messages.touch(msg, e.At)
}

// publish notes that a message was published, by the first to tell: the fleet, or the publisher's span.
func (led *ledger) publish(msg *message) {
	if !msg.confirmed {
		msg.confirmed = true
		led.counted(msg.transient).published++
	}
}

// describe takes what any peer's word tells of a message.
func (led *ledger) describe(msg *message, e *fleet.Message) {
	msg.originName, msg.text, msg.size = e.Name, quantity.Cut(e.Text, MaxText), len(e.Text)
	msg.topic = e.Topic
	msg.headers = api.NewHeaders(e.AllHeaders())
	msg.kept = e.Kept
	msg.transient = e.Transient
	if r := led.roster.runOf(e.Origin); r.number != 0 && msg.origin.number == 0 {
		msg.origin = r
	}
	if id, err := otlp.ParseTraceID(e.TraceID); err == nil {
		msg.trace = id
	}
	msg.sum = crc32.ChecksumIEEE([]byte(e.Text))
}

func (led *ledger) takeDelivery(e *fleet.Event) {
	p := led.roster.placeOrNew(e.Peer)
	if p == nil || led.messages.endsValue(e.Message) {
		return
	}
	at := runRef{e.Peer, e.Run}
	if at.run == 0 {
		at.run = p.Run
	}
	if led.messages.forgot(e.Message.ID) {
		if !e.Message.Transient {
			led.deliveredForgotten(p)
		}
		return
	}
	msg := led.messageOrNew(e.Message.ID, e.At)
	if msg.text == "" && msg.topic == "" {
		led.describe(msg, e.Message)
	}
	msg.dateByReceiver(e)
	if led.env.cfg.Own && msg.origin.number > 0 || led.roster.fromVisitor(msg) {
		led.publish(msg) // whose publisher may have died before it could tell
	}
	if led.deliveredAgain(p, msg, e) {
		return
	}
	if why := led.unexpected(p, at, msg, e); why != "" {
		led.measures.unexpected++
		if !msg.transient { // the counters that it is compared with are those of events
			led.receiptsOf(p).unexpected++
		}
		led.events.note(Event{At: e.At, Kind: kindUnexpected, Peer: e.Peer, Text: "delivered " + quantity.Quote(e.Message.Text, 40) + ", " + why})
		return
	}
	led.noteValue(p, msg)
	if at.run == p.Run && !led.mayArriveOutOfOrder(e.Message) {
		led.checkOrder(p, msg, e)
	}
	h := led.messages.hopOrNew(msg, at)
	if h.reported && h.dropReason == "" {
		led.measures.duplicated++
		led.events.note(Event{At: e.At, Kind: kindTwice, Peer: e.Peer, Text: "delivered " + quantity.Quote(msg.text, 40) + " a second time"})
		return
	}
	if at.run == p.Run {
		h.ordinal = led.nextOrdinal(p, msg)
	}
	if !h.delivery() {
		led.counted(msg.transient).delivered++
	}
	h.reported, h.dropReason, h.links = true, "", e.Message.Hops
	if h.recovered && !h.traced {
		h.how = howUnknown
	}
	h.recovered = false
	if !h.traced {
		h.at = e.At
	}
	led.steady.noteDelivery(msg.publishedAt, h.at)
	led.messages.touch(msg, e.At)
}

// newborn is how much older than a peer's start a message may seem that is delivered there: ages travel without the time on
// the wire, and a process takes a moment from being started to running.
const newborn = time.Second

// unexpected says why a delivery should not have been, or nothing.
func (led *ledger) unexpected(p *place, at runRef, msg *message, e *fleet.Event) string {
	r := p.current()
	switch {
	case at == msg.origin:
		return "which it published itself"
	case msg.sum != crc32.ChecksumIEEE([]byte(e.Message.Text)):
		return "which was published with another text"
	case msg.topic != e.Message.Topic || msg.kept != e.Message.Kept || msg.headers != api.NewHeaders(e.Message.AllHeaders()):
		return "which was published with another topic or other headers"
	case !led.env.cfg.Own:
		return ""
	case msg.origin.number == 0:
		return "which no peer published"
	case r != nil && r.number == at.run && r.began.Sub(msg.publishedAt) > newborn && msg.reported:
		return "which was published " + quantity.Time(r.began.Sub(msg.publishedAt)) + " before it started"
	}
	return ""
}

// checkOrder sees that a peer delivers each origin's messages in order. Its caller tells of duplicates.
func (led *ledger) checkOrder(p *place, msg *message, e *fleet.Event) {
	key := msg.id[:max(0, strings.LastIndexByte(msg.id, '.'))]
	seqs := led.receiptsOf(p).seqs
	was, known := seqs[key]
	if h := msg.hopTo(runRef{p.Number, p.Run}); known && e.Message.Seq <= was.seq && (h == nil || !h.reported) {
		led.measures.outOfOrder++
		led.events.note(Event{At: e.At, Kind: kindOrder, Peer: e.Peer, Text: "delivered " + quantity.Quote(msg.text, 40) + " after a later one of its origin"})
		return
	}
	if !known && len(seqs) >= maxOrigins {
		oldest := ""
		for k, s := range seqs {
			if oldest == "" || s.at.Before(seqs[oldest].at) {
				oldest = k
			}
		}
		delete(seqs, oldest)
	}
	seqs[key] = lastDelivery{max(was.seq, e.Message.Seq), e.At}
}

// nextOrdinal is the place that a message takes at a peer: in its log, or if it is transient, among the writes to its table.
func (led *ledger) nextOrdinal(p *place, msg *message) uint64 {
	if msg.transient {
		return led.tables.writesAt(p)
	}
	got := led.receiptsOf(p)
	got.logged++
	return got.logged
}

// counted returns the counters of a message's kind.
func (led *ledger) counted(transient bool) *counts {
	if transient {
		return &led.measures.transient
	}
	return &led.measures.counts
}

// aboutMessage takes the events that come of kept values and of disks.
func (led *ledger) aboutMessage(e *fleet.Event) {
	switch {
	case e.Message == nil:
	case e.Kind == fleet.Saved:
		led.saved(e)
	case e.Kind == fleet.Recovered:
		led.recovered(e)
	}
}
