package watch

import (
	"hash/crc32"
	"slices"
	"strings"
	"time"

	"hearsay/lab/fleet"
	"hearsay/lab/quantity"
	"hearsay/lab/watch/otlp"
	"hearsay/peer/api"
	"hearsay/peer/wire"
)

// ledger is the messages that were said, the oldest first.
type ledger struct {
	byID  map[string]*message
	order []*message
	gone  int // how many were forgotten; those of order before it count from there
	hops  int
	open  []*message // not yet at all peers that should have them, or not yet fully traced
	dirty map[*message]bool

	forgottenUpTo map[wire.Origin]uint64 // the newest forgotten message of each publisher
}

type message struct {
	id, name, text string
	number         int    // in the order in which we heard of messages, from 1
	ordinal        uint64 // of its publisher's messages, said and delivered, as hop has it
	size           int
	sum            uint32 // of the text
	origin         runRef
	trace          otlp.TraceID
	said           time.Time // by the publisher's clock if its span has come
	dated          dating    // how said is known
	heardOf        time.Time // when the fleet or the first span told us
	sure           bool      // said is known: not only deliveries
	spanned        bool      // the publisher's span has come
	hops           []hop
	index          []int32 // by place: 1 + which of hops is of its newest run that has one
	changed        time.Time
	closed         bool
	recheck        bool
	told           bool   // the fleet told of its publication
	probe          bool   // the lab had it said, to see whether messages flow
	topic          string // empty for a plain message
	headers        api.Headers
	kept           bool // it sets or deletes a value
	saved          bool // its publisher has acknowledged it after a sync
	measured       bool // it was closed once, and is in the figures
	look           look // as it was last told of

	transient bool
	ttl       time.Duration // 0: none, or its publisher has not told yet

	watched     bool        // its topic's values are compared since it came
	overwritten bool        // it is a value that was seen replaced at every peer that had it
	restoredBy  map[int]int // by peer: the last run that has told of it as older than its start

	// Only of nodes, and about the one that got the broadcast.
	refused     bool // it has neither acknowledged the value nor listed it
	listed      bool // its last read listed the value
	originLacks bool // it has refused the value, or a read has shown that it lacks it
}

// how a message came to a peer.
type how uint8

const (
	howUnknown how = iota // its span has not come, or was not made
	howEager
	howGraft
	howCatchUp
	howMessage // to a node
	howRead    // likewise, and only its read has shown it
)

var hows = [...]string{"", "eager", "grafted", "catch-up", "message", "read"}

func (h how) String() string { return hows[h] }

type hop struct {
	at        time.Time // by the receiver's clock if its span has come, else when the fleet told
	to        runRef
	from      runRef // zero while no span told
	how       how
	traced    bool
	event     bool   // the fleet told
	ordinal   uint64 // of the messages that the peer said or delivered; zero if not told in time
	links     int    // travelled
	held      time.Duration
	asked     time.Duration // before it came; zero if it was not asked for
	copies    []further
	kind      string // the type of a node's message
	recovered bool   // the peer got it as one that is older than its run, and so made no span
	drop      string // it was not delivered, and why; then it is no delivery
}

type further struct {
	from runRef
	at   time.Time
	kind string // as in hop
}

func (m *Model) message(id string, at time.Time) *message {
	l := &m.messages
	if msg := l.byID[id]; msg != nil {
		return msg
	}
	msg := &message{id: id, number: l.gone + len(l.order) + 1, said: at, heardOf: at}
	l.byID[id] = msg
	l.order = append(l.order, msg)
	l.open = append(l.open, msg)
	l.touch(msg, at)
	m.trim()
	return msg
}

func (m *Model) trim() {
	l, most, mostHops := &m.messages, m.cfg.Messages, m.cfg.Messages*hopsEach
	n := 0
	for hops := l.hops; len(l.order)-n > 1 && (len(l.order)-n > most || hops > mostHops); n++ {
		hops -= len(l.order[n].hops)
	}
	// In strides, so that nothing is moved for each.
	if n == 0 || n < most/16 && len(l.order) < most+most/16 && l.hops < mostHops+mostHops/16 {
		return
	}
	for _, msg := range l.order[:n] {
		m.forget(msg)
		l.hops -= len(msg.hops)
		delete(l.byID, msg.id)
		delete(l.dirty, msg)
		msg.closed = true
	}
	l.order = slices.Clone(l.order[n:])
	l.open = slices.DeleteFunc(l.open, func(msg *message) bool { return msg.closed })
	l.gone += n
	m.forgotten += uint64(n)
}

func (l *ledger) touch(msg *message, at time.Time) {
	msg.changed, msg.recheck = at, true
	l.dirty[msg] = true
}

// unsettle has every open message looked at again: other peers are owed it now.
func (l *ledger) unsettle() {
	for _, msg := range l.open {
		msg.recheck = true
		l.dirty[msg] = true
	}
}

func (m *Model) saidBy(e *fleet.Event) {
	msg := m.message(e.Message.ID, e.At)
	if msg.told {
		return
	}
	msg.told = true
	m.describe(msg, e.Message)
	msg.origin = runRef{e.Peer, e.Run}
	msg.ttl = time.Duration(e.Message.TTLMS) * time.Millisecond
	if p := m.place(e.Peer); p != nil {
		if e.Run == 0 {
			msg.origin.run = p.Run
		}
		m.identify(p, e.Message.Origin)
	}
	m.dateByPublisher(msg, e)
	if p := m.known(e.Peer); p != nil {
		m.noteValue(p, msg)
		msg.ordinal = p.nextOrdinal(msg)
	}
	m.publish(msg)
	m.firstSaid(e.At)
	m.messages.touch(msg, e.At)
}

// publish notes that a message was said, by the first to tell: the fleet, or the publisher's span.
func (m *Model) publish(msg *message) {
	if !msg.sure {
		msg.sure = true
		m.counted(msg.transient).published++
	}
}

// describe takes what any peer's word tells of a message.
func (m *Model) describe(msg *message, e *fleet.Message) {
	msg.name, msg.text, msg.size = e.Name, quantity.Cut(e.Text, MaxText), len(e.Text)
	msg.topic = e.Topic
	msg.headers = api.NewHeaders(e.AllHeaders())
	msg.kept = e.Kept
	msg.transient = e.Transient
	if r := m.runs[e.Origin]; r.number != 0 && msg.origin.number == 0 {
		msg.origin = r
	}
	if id, err := otlp.ParseTraceID(e.TraceID); err == nil {
		msg.trace = id
	}
	msg.sum = crc32.ChecksumIEEE([]byte(e.Text))
}

func (m *Model) deliveredAt(e *fleet.Event) {
	p := m.place(e.Peer)
	if p == nil || m.endsValue(e.Message) {
		return
	}
	at := runRef{e.Peer, e.Run}
	if at.run == 0 {
		at.run = p.Run
	}
	if m.messages.forgot(e.Message.ID) {
		if !e.Message.Transient {
			m.deliveredForgotten(p)
		}
		return
	}
	msg := m.message(e.Message.ID, e.At)
	if msg.text == "" && msg.topic == "" {
		m.describe(msg, e.Message)
	}
	msg.dateByReceiver(e)
	if m.cfg.Own && msg.origin.number > 0 || m.fromVisitor(msg) {
		m.publish(msg) // whose publisher may have died before it could tell
	}
	if m.deliveredAgain(p, msg, e) {
		return
	}
	if why := m.unexpected(p, at, msg, e); why != "" {
		m.measures.unexpected++
		if !msg.transient { // the counters that it is compared with are those of events
			p.unexpected++
		}
		m.note(Event{At: e.At, Kind: kindUnexpected, Peer: e.Peer, Text: "delivered " + quantity.Quote(e.Message.Text, 40) + ", " + why})
		return
	}
	m.noteValue(p, msg)
	if at.run == p.Run && !m.outOfTurn(e.Message) {
		m.checkOrder(p, msg, e)
	}
	h := m.hop(msg, at)
	if h.event && h.drop == "" {
		m.measures.duplicated++
		m.note(Event{At: e.At, Kind: kindTwice, Peer: e.Peer, Text: "delivered " + quantity.Quote(msg.text, 40) + " a second time"})
		return
	}
	if at.run == p.Run {
		h.ordinal = p.nextOrdinal(msg)
	}
	if !h.delivery() {
		m.counted(msg.transient).delivered++
	}
	h.event, h.drop, h.links = true, "", e.Message.Hops
	if h.recovered && !h.traced {
		h.how = howUnknown
	}
	h.recovered = false
	if !h.traced {
		h.at = e.At
	}
	m.calm.noteDelivery(msg.said, h.at)
	m.messages.touch(msg, e.At)
}

// newborn is how much older than a peer's start a message may seem that is delivered there: ages travel without the time on
// the wire, and a process takes a moment from being started to running.
const newborn = time.Second

// unexpected says why a delivery should not have been, or nothing.
func (m *Model) unexpected(p *place, at runRef, msg *message, e *fleet.Event) string {
	r := p.current()
	switch {
	case at == msg.origin:
		return "which it published itself"
	case msg.sum != crc32.ChecksumIEEE([]byte(e.Message.Text)):
		return "which was published with another text"
	case msg.topic != e.Message.Topic || msg.kept != e.Message.Kept || msg.headers != api.NewHeaders(e.Message.AllHeaders()):
		return "which was published with another topic or other headers"
	case !m.cfg.Own:
		return ""
	case msg.origin.number == 0:
		return "which no peer published"
	case r != nil && r.number == at.run && r.began.Sub(msg.said) > newborn && msg.told:
		return "which was published " + quantity.Time(r.began.Sub(msg.said)) + " before it started"
	}
	return ""
}

// checkOrder sees that a peer delivers each origin's messages in order. Its caller tells of duplicates.
func (m *Model) checkOrder(p *place, msg *message, e *fleet.Event) {
	key := msg.id[:max(0, strings.LastIndexByte(msg.id, '.'))]
	was, known := p.seqs[key]
	if h := msg.hopTo(runRef{p.Number, p.Run}); known && e.Message.Seq <= was.seq && (h == nil || !h.event) {
		m.measures.outOfOrder++
		m.note(Event{At: e.At, Kind: kindOrder, Peer: e.Peer, Text: "delivered " + quantity.Quote(msg.text, 40) + " after a later one of its origin"})
		return
	}
	if !known && len(p.seqs) >= maxOrigins {
		oldest := ""
		for k, s := range p.seqs {
			if oldest == "" || s.at.Before(p.seqs[oldest].at) {
				oldest = k
			}
		}
		delete(p.seqs, oldest)
	}
	p.seqs[key] = heardSeq{max(was.seq, e.Message.Seq), e.At}
}

// hopTo is the one at that run, or nil.
func (msg *message) hopTo(to runRef) *hop {
	if to.number >= len(msg.index) || msg.index[to.number] == 0 {
		return nil
	}
	if h := &msg.hops[msg.index[to.number]-1]; h.to == to {
		return h
	}
	for i := range msg.hops {
		if msg.hops[i].to == to {
			return &msg.hops[i]
		}
	}
	return nil
}

func (m *Model) hop(msg *message, to runRef) *hop {
	if h := msg.hopTo(to); h != nil {
		return h
	}
	msg.hops = append(msg.hops, hop{to: to})
	m.messages.hops++
	if to.number >= len(msg.index) {
		msg.index = append(msg.index, make([]int32, to.number+1-len(msg.index))...)
	}
	if i := msg.index[to.number]; i == 0 || msg.hops[i-1].to.run < to.run {
		msg.index[to.number] = int32(len(msg.hops))
	}
	return &msg.hops[len(msg.hops)-1]
}

func (h *hop) delivery() bool { return h.drop == "" && (h.event || h.how != howUnknown) }
