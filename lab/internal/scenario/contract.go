package scenario

import (
	"cmp"
	"fmt"
	"hash/maphash"
	"sync"
	"time"

	"hearsay/lab/internal/fleet"
)

// ReaderAccount is the result of checking a scenario's reader. For each message sent after the reader started, the
// reader must either receive the message once, in order and unchanged, or be notified of its loss.
type ReaderAccount struct {
	Expected int    `json:"expected"`        // messages that were sent after it began
	Read     int    `json:"read"`            // expected messages that the reader received
	Missed   uint64 `json:"missed"`          // the number of missed messages reported to the reader
	Gaps     uint64 `json:"gaps"`            // the number of loss notices without a count that the reader got
	Silent   int    `json:"silent"`          // messages that the reader lacks without a notification
	First    string `json:"first,omitempty"` // describes one of the silently lost messages
	Wrong    string `json:"wrong,omitempty"` // describes the first duplicated, reordered or changed message
}

// record tracks which messages were sent, and which peers had them. It does not rely on the peers' own counters.
type record struct {
	mu       sync.Mutex // also guards the contracts that use this record
	seed     maphash.Seed
	messages map[string]*tracked // by ID
	sent     []*tracked          // in the order in which the lab heard of them
	runs     []*peerRun
	current  map[int]*peerRun // by the peer's number
	network  fleet.Network
	saves    bool            // peers have data folders, and report each acknowledgement in an event after the sync
	early    map[string]bool // IDs that were acknowledged before a peer reported the message
	events   int             // the number of events observed so far
	changed  string          // describes the first message that arrived with a different text
}

// contract tracks what one reader has received, to check it against the delivery guarantee.
type contract struct {
	*record
	last         map[string]uint64   // the sequence number of the last message received from each origin
	got          map[*tracked]int    // the subscription through which each message was received
	values       map[string]*tracked // the last value received for each topic
	subscription int                 // the number of the current subscription, from 1
	peer         int                 // the peer at which the reader last read

	began  time.Time // when the reader started; zero until then
	gapAt  time.Time // when the reader was last notified of a gap
	missed uint64
	gaps   uint64
	wrong  string
}

// peerRun is a peer from its start to its end.
type peerRun struct {
	peer  int
	began time.Time
	ended time.Time // zero while it runs
}

// tracked is one message. The reader may receive it before the lab learns that it was sent.
type tracked struct {
	origin string
	name   string // the publisher's name
	seq    uint64
	text   uint64 // the hash of the text
	sentAt time.Time
	// The peer runs that have the message. Each maps to the sequence number of the lab's event that showed this.
	holders      map[*peerRun]int
	by           *peerRun // the publisher
	topic        string
	kept         bool
	acknowledged bool // the message was acknowledged to its sender
	optional     bool // it is transient or has a time to live, so a reader need not get it
}

func (m *tracked) String() string { return fmt.Sprintf("number %d of %s", m.seq, m.name) }

func newRecord(saves bool) *record {
	return &record{saves: saves, seed: maphash.MakeSeed(), messages: map[string]*tracked{}, current: map[int]*peerRun{}, early: map[string]bool{}}
}

func (c *record) newContract() *contract {
	return &contract{record: c, last: map[string]uint64{}, got: map[*tracked]int{}, values: map[string]*tracked{}}
}

// observe updates the record with one event from the peers, such as a start, a fault or a delivery.
func (c *record) observe(e fleet.Event) {
	c.mu.Lock()
	defer c.mu.Unlock()
	run := c.current[e.Peer]
	c.events++
	switch e.Kind {
	case fleet.Started:
		c.current[e.Peer] = &peerRun{peer: e.Peer, began: e.At}
		c.runs = append(c.runs, c.current[e.Peer])
	case fleet.Faulted:
		if e.Fault != nil {
			c.network = c.network.With(*e.Fault)
		}
	case fleet.Ended:
		if run != nil {
			run.ended = e.At
		}
	case fleet.Said:
		if c.endsValue(e.Message) {
			return
		}
		m := c.track(e.Message)
		m.sentAt = e.At
		m.by = run
		m.holders[run] = c.events
		c.sent = append(c.sent, m)
	case fleet.Delivered:
		if !c.endsValue(e.Message) {
			c.track(e.Message).holders[run] = c.events
		}
	case fleet.Recovered:
		if m := c.messages[e.Message.ID]; m != nil && m.holders[run] == 0 {
			m.holders[run] = c.events
		}
	case fleet.Saved:
		c.acknowledge(e.Message.ID)
	}
}

// acknowledge notes that a message was acknowledged to its sender. The caller holds mu.
func (c *record) acknowledge(id string) {
	if m := c.messages[id]; m != nil {
		m.acknowledged = true
	} else {
		c.early[id] = true
	}
}

// track returns the entry for a message, creating it if needed. Every report of the message must have the same text.
func (c *record) track(told *fleet.Message) *tracked {
	text := maphash.String(c.seed, told.Text)
	m := c.messages[told.ID]
	if m == nil {
		m = &tracked{origin: streamOf(told), name: told.Name, seq: told.Seq, text: text, topic: told.Topic, kept: told.Kept, holders: map[*peerRun]int{}}
		m.acknowledged = c.early[told.ID]
		delete(c.early, told.ID)
		c.messages[told.ID] = m
	}
	m.optional = m.optional || told.Transient || told.TTLMS > 0
	if m.text != text || m.topic != told.Topic {
		c.changed = cmp.Or(c.changed, fmt.Sprintf("%v came with another text", m))
	}
	return m
}

// read records the messages that the reader received, and the newly reported missed messages and gaps. The first call marks
// the reader's start.
func (c *contract) read(now time.Time, peer, subscription int, messages []fleet.Message, missed, gaps uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.began.IsZero() {
		c.began = now
	}
	c.peer = peer
	c.subscription = subscription
	c.missed += missed
	c.gaps += gaps
	if gaps > 0 {
		c.gapAt = now
	}
	for i := range messages {
		if c.endsValue(&messages[i]) {
			continue
		}
		m := c.track(&messages[i])
		switch last := c.last[m.origin]; {
		case m.kept && c.readValue(m):
		case m.kept || c.got[m] > 0:
			c.wrong = cmp.Or(c.wrong, fmt.Sprintf("the reader got %v twice", m))
		case m.seq < last:
			c.wrong = cmp.Or(c.wrong, fmt.Sprintf("the reader got %v after number %d", m, last))
		default:
			c.last[m.origin] = m.seq
		}
		c.got[m] = subscription
	}
}

// account compares what the reader has received with what was sent. A loss notice without a count (a gap) excuses all
// messages sent before it. A notice of N missed messages excuses N messages.
func (c *contract) account() ReaderAccount {
	c.mu.Lock()
	defer c.mu.Unlock()
	a := ReaderAccount{Missed: c.missed, Gaps: c.gaps, Wrong: cmp.Or(c.changed, c.wrong)}
	var untold []*tracked
	for _, m := range c.sent {
		if !c.expects(m) {
			continue
		}
		a.Expected++
		if c.got[m] > 0 {
			a.Read++
		} else if m.sentAt.After(c.gapAt) && c.noticeable(m) {
			untold = append(untold, m)
		}
	}
	if uint64(len(untold)) > c.missed {
		a.Silent = len(untold) - int(c.missed)
		a.First = fmt.Sprintf("the reader lacks %v, and was not told", untold[len(untold)-1])
	}
	return a
}

// expects reports whether m was sent after the reader started, and the reader either must receive it or has received it.
func (c *contract) expects(m *tracked) bool {
	if c.began.IsZero() || m.sentAt.Before(c.began) {
		return false
	}
	return c.got[m] > 0 || !m.optional && !c.superseded(m)
}

// noticeable reports whether the peers can know that the reader lacks m, and must therefore report the loss. They
// cannot if m died with the only peers that had it, while another peer kept running and never heard of m. If peers have
// data folders, even a restart of all peers causes no loss notice, so an unacknowledged message can disappear
// unreported.
func (c *contract) noticeable(m *tracked) bool {
	if c.last[m.origin] > m.seq {
		return true
	}
	if c.cutOff(m) {
		return false
	}
	reachedAll := true
	for _, run := range c.runs {
		runs := run.ended.IsZero()
		if m.holders[run] > 0 && runs {
			return true
		}
		if m.holders[run] == 0 && run.began.Before(m.sentAt) && (runs || run.ended.After(m.sentAt)) {
			reachedAll = false
		}
	}
	return reachedAll && (m.acknowledged || !c.saves)
}
