package watch

import (
	"slices"
	"strings"
	"time"

	"hearsay/lab/internal/maelstrom"
	"hearsay/lab/watch/otlp"
	"hearsay/peer/api"
)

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

func (h *hop) delivery() bool { return h.drop == "" && (h.event || h.how != howUnknown) }

// teller is the hop of the peer that told, or -1.
func (msg *message) teller(h *hop) int {
	return slices.IndexFunc(msg.hops, func(t hop) bool { return t.to == h.from && t.delivery() })
}

func (msg *message) heard() bool {
	return slices.ContainsFunc(msg.hops, func(h hop) bool { return h.delivery() })
}

// shown reports whether there is anything to show of a message: not if all that we know is that a peer dropped it.
func (msg *message) shown() bool { return msg.sure || msg.heard() }

// runWithIt is the first run of a peer that had the message, or nil.
func (msg *message) runWithIt(p *place) *run {
	for i := range p.runs {
		if h := msg.hopTo(runRef{p.Number, p.runs[i].number}); h != nil && h.delivery() {
			return &p.runs[i]
		}
	}
	return nil
}

// holdingRun reports whether a run is known to have, or have had, a message. Ordinal is its place in the run's log, or 0.
func (msg *message) holdingRun(r runRef) (ordinal uint64, has bool) {
	if r == msg.origin {
		return msg.ordinal, true
	}
	if h := msg.hopTo(r); h != nil && h.delivery() {
		return h.ordinal, true
	}
	return 0, msg.restoredBy[r.number] == r.run && r.run > 0
}

// heldBy reports whether some run of a peer had the message.
func (msg *message) heldBy(p *place) bool {
	return msg.origin.number == p.Number || msg.restoredBy[p.Number] > 0 || msg.runWithIt(p) != nil
}

// deadAt reports whether a message's time to live has ended by then.
func (msg *message) deadAt(t time.Time) bool { return msg.ttl > 0 && t.Sub(msg.said) >= msg.ttl }

// mayLapse reports whether time alone can end the wait for a message.
func (msg *message) mayLapse() bool { return msg.transient || msg.ttl > 0 }

// labelled reports whether a word is the label or the value of a broadcast.
func (msg *message) labelled(word string) bool {
	return strings.HasPrefix(msg.text, word+maelstrom.LabelMark) || strings.HasSuffix(msg.text, maelstrom.LabelMark+word)
}
