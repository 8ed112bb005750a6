package scenario

import (
	"cmp"
	"fmt"
	"hash/maphash"
	"sync"
	"time"

	"hearsay/lab/fleet"
)

// ReaderAccount is how a scenario's reader has fared. The contract is that each message that was sent after it began reaches it
// once, in order and unchanged, or that it is told.
type ReaderAccount struct {
	Expected int    `json:"expected"`        // messages that were sent after it began
	Read     int    `json:"read"`            // of these
	Missed   uint64 `json:"missed"`          // as it was told
	Gaps     uint64 `json:"gaps"`            // likewise
	Silent   int    `json:"silent"`          // messages that it lacks, and was not told of
	First    string `json:"first,omitempty"` // a sentence about one of those
	Wrong    string `json:"wrong,omitempty"` // a sentence about the first that came twice, out of order or changed
}

// contract keeps what was sent, which peers had it, and what the reader got. It believes no counter of any peer.
type contract struct {
	mu       sync.Mutex
	seed     maphash.Seed
	messages map[string]*tracked // by ID
	sent     []*tracked          // in the order in which the lab heard of them
	runs     []*peerRun
	current  map[int]*peerRun  // by the peer's number
	last     map[string]uint64 // by origin: the number of the last message that the reader got

	began  time.Time // zero until the reader has
	gapAt  time.Time // when it was last told of a gap
	missed uint64
	gaps   uint64
	wrong  string
}

// peerRun is a peer from its start to its end.
type peerRun struct {
	began time.Time
	ended time.Time // zero while it runs
}

// tracked is one message. The reader may get it before the lab hears that it was sent.
type tracked struct {
	origin  string
	name    string // its publisher's
	seq     uint64
	text    uint64 // its hash
	sentAt  time.Time
	holders map[*peerRun]bool
	read    bool
}

func (m *tracked) String() string { return fmt.Sprintf("number %d of %s", m.seq, m.name) }

func newContract() *contract {
	return &contract{seed: maphash.MakeSeed(), messages: map[string]*tracked{}, current: map[int]*peerRun{}, last: map[string]uint64{}}
}

// observe takes an event of the fleet.
func (c *contract) observe(e fleet.Event) {
	c.mu.Lock()
	defer c.mu.Unlock()
	run := c.current[e.Peer]
	switch e.Kind {
	case fleet.Started:
		c.current[e.Peer] = &peerRun{began: e.At}
		c.runs = append(c.runs, c.current[e.Peer])
	case fleet.Ended:
		if run != nil {
			run.ended = e.At
		}
	case fleet.Said:
		m := c.track(e.Message)
		m.sentAt = e.At
		m.holders[run] = true
		c.sent = append(c.sent, m)
	case fleet.Delivered:
		c.track(e.Message).holders[run] = true
	}
}

// track returns the entry of a message. All who tell of it must agree on its text.
func (c *contract) track(told *fleet.Message) *tracked {
	text := maphash.String(c.seed, told.Text)
	m := c.messages[told.ID]
	if m == nil {
		m = &tracked{origin: told.Origin, name: told.Name, seq: told.Seq, text: text, holders: map[*peerRun]bool{}}
		c.messages[told.ID] = m
	}
	if m.text != text {
		c.wrong = cmp.Or(c.wrong, fmt.Sprintf("%v came with another text", m))
	}
	return m
}

// read takes what the reader has got, and how much more it was told is missing. The first call is its beginning.
func (c *contract) read(now time.Time, messages []fleet.Message, missed, gaps uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.began.IsZero() {
		c.began = now
	}
	c.missed += missed
	c.gaps += gaps
	if gaps > 0 {
		c.gapAt = now
	}
	for i := range messages {
		m := c.track(&messages[i])
		switch last := c.last[m.origin]; {
		case m.read:
			c.wrong = cmp.Or(c.wrong, fmt.Sprintf("the reader got %v twice", m))
		case m.seq < last:
			c.wrong = cmp.Or(c.wrong, fmt.Sprintf("the reader got %v after number %d", m, last))
		default:
			c.last[m.origin] = m.seq
		}
		m.read = true
	}
}

// account judges all that has happened. A gap tells of all that was sent before it, and a count of so many messages.
func (c *contract) account() ReaderAccount {
	c.mu.Lock()
	defer c.mu.Unlock()
	a := ReaderAccount{Missed: c.missed, Gaps: c.gaps, Wrong: c.wrong}
	var untold []*tracked
	for _, m := range c.sent {
		if c.began.IsZero() || m.sentAt.Before(c.began) {
			continue
		}
		a.Expected++
		if m.read {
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

// noticeable reports whether the mesh can know that the reader lacks m. It cannot if m ended with all that had it, and left no
// trace, while another peer ran and saw nothing.
func (c *contract) noticeable(m *tracked) bool {
	if c.last[m.origin] > m.seq {
		return true
	}
	reachedAll := true
	for _, run := range c.runs {
		runs := run.ended.IsZero()
		if m.holders[run] && runs {
			return true
		}
		if !m.holders[run] && run.began.Before(m.sentAt) && (runs || run.ended.After(m.sentAt)) {
			reachedAll = false
		}
	}
	return reachedAll
}
