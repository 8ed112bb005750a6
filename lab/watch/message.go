package watch

import (
	"slices"
	"strings"
	"time"

	"hearsay/lab/internal/maelstrom"
	"hearsay/lab/watch/otlp"
	"hearsay/peer/api"
)

// message is all that is known of one message. The ledger fills it in, except where a comment names another part.
type message struct {
	id         string       // the message's ID
	number     int          // counts messages in the order in which the lab learned of them, from 1
	origin     runRef       // the publisher's run; zero if it is unknown
	originName string       // the publisher's name, as the message has it
	ordinal    uint64       // the message's ordinal at its publisher: see hop
	trace      otlp.TraceID // the message's trace

	text      string        // the payload, cut to MaxText
	size      int           // the length of the whole payload
	sum       uint32        // a checksum of the whole payload
	topic     string        // the topic; empty for a plain message
	headers   api.Headers   // the headers that the publisher gave it
	kept      bool          // the message sets or deletes a value
	transient bool          // no peer is promised the message
	ttl       time.Duration // the time to live; zero if there is none, or the publisher has not reported yet
	probe     bool          // the lab had it published, to see whether messages flow

	publishedAt    time.Time // when the message was published, as well as that is known
	dated          dating    // the source of publishedAt
	firstSeenAt    time.Time // when the first event or span told of the message
	confirmed      bool      // the publication is certain, and is counted
	reported       bool      // the fleet's event of the publication has come
	hasPublishSpan bool      // the publisher's span has come
	saved          bool      // the publisher has acknowledged the message after a sync
	measured       bool      // the message was closed once, and is in the figures

	hops       []hop       // one for each run that has received the message, in the order in which the lab learned of them
	index      []int32     // by place: 1 + the index in hops of its newest run that has a hop; 0 if none has
	restoredBy map[int]int // by place: the last run that reported the message as older than its start

	// Only of nodes, and about the one that got the broadcast.
	refused     bool // the node has neither acknowledged the value nor listed it
	listed      bool // the node's last read listed the value
	originLacks bool // the node has refused the value, or a read has shown that it lacks it

	// The messageLog's.
	changedAt time.Time // when the lab last learned something of the message
	closed    bool      // nothing more is expected of the message
	recheck   bool      // the next settle looks whether the message can be closed

	compared    bool // the mark of valueTables: the message is among the writes of its topic
	overwritten bool // the mark of inventory: the message is a value that was seen replaced at every peer that had it
	look        look // the mark of feed: how the message looked in the last batch that had it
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

// hop is what is known of a message at one run.
type hop struct {
	to         runRef        // the run that received the message
	from       runRef        // the run that sent it; zero until a span says so
	at         time.Time     // when it was delivered: by the receiver's span if that has come, else by the event
	how        how           // the way in which it came
	traced     bool          // the span of the delivery has come
	reported   bool          // the fleet's event of the delivery has come
	recovered  bool          // the peer got the message as one that is older than its run, and so made no span
	dropReason string        // why the message was not delivered; empty if it was
	ordinal    uint64        // counts the messages that the run has published or delivered; zero if the event came too late
	links      int           // how many links the message travelled
	heldFor    time.Duration // how long the receiver held the message back for earlier ones
	graftWait  time.Duration // from the receiver's graft until the message came; zero without a graft
	duplicates []duplicate   // the further times that the message came
	kind       string        // the type of a node's message
}

// duplicate is a message that came to a peer which had it already.
type duplicate struct {
	from runRef    // the run that sent the duplicate
	at   time.Time // when it came
	kind string    // the type of a node's message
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

func (h *hop) delivery() bool { return h.dropReason == "" && (h.reported || h.how != howUnknown) }

// senderHop is the hop of the peer that sent h, or -1.
func (msg *message) senderHop(h *hop) int {
	return slices.IndexFunc(msg.hops, func(t hop) bool { return t.to == h.from && t.delivery() })
}

func (msg *message) delivered() bool {
	return slices.ContainsFunc(msg.hops, func(h hop) bool { return h.delivery() })
}

// shown reports whether there is anything to show of a message: not if all that we know is that a peer dropped it.
func (msg *message) shown() bool { return msg.confirmed || msg.delivered() }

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
func (msg *message) deadAt(t time.Time) bool { return msg.ttl > 0 && t.Sub(msg.publishedAt) >= msg.ttl }

// mayLapse reports whether time alone can end the wait for a message.
func (msg *message) mayLapse() bool { return msg.transient || msg.ttl > 0 }

// labelled reports whether a word is the label or the value of a broadcast.
func (msg *message) labelled(word string) bool {
	return strings.HasPrefix(msg.text, word+maelstrom.LabelMark) || strings.HasSuffix(msg.text, maelstrom.LabelMark+word)
}
