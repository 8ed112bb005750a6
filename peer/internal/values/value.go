package values

import (
	"bytes"
	"math"
	"slices"
	"time"

	"hearsay/peer/wire"
)

const (
	// overhead is what a value counts beside its head and text: about what it takes in memory.
	overhead = 256

	never   time.Duration = math.MaxInt64
	longAgo               = -100 * 365 * 24 * time.Hour
)

// Value is a topic's value or deletion. Its times count from the start of this peer. Only its Table changes it.
type Value struct {
	Stamp
	Topic     string
	Headers   []wire.Header
	Key       string // the sender's, if it has come with the value
	Text      []byte // empty for a deletion
	Name      string // of the peer that set it
	Published time.Duration
	TTL       time.Duration // 0 if it does not expire
	Context   wire.Context  // of the message that set it, if that is known and traced
	Hops      int           // links that it travelled to here
	Own       bool          // this run of this peer set it
	Hidden    bool          // see wire.Head
	Transient bool          // it came here as a transient message
	Bucket    uint8         // see wire.Buckets

	Replaced bool   // it has left the table, and only Revision is still set
	Revision uint64 // of the table, when the value won
	ShownAt  uint64 // where the log has the first message that shows it to readers; 0 if there was none

	setBy time.Duration // when it was set, at the latest

	follows bool // it was set here with the version next to its predecessor's, so as to lose to any other write
	weight  int  // how many bytes it counts
	carried carriage
}

// Arrival is a kept message, or a copy of one, as it reaches the table. The table keeps none of its text.
type Arrival struct {
	Head      *wire.Head
	Text      []byte
	Origin    wire.Origin
	Seq       uint64
	Name      string // of its publisher
	Published time.Duration
	Context   wire.Context
	Hops      int
	Own       bool
	Unlogged  bool // it is in no log: it comes from a neighbor's table, or from the disk
	Saved     bool // it comes from the files of values
	Transient bool // it is in the log of transient messages
}

func (a *Arrival) isCopy() bool { return a.Head.Of.Seq > 0 }

// set is when the value was set.
func (a *Arrival) set() time.Duration { return max(a.Published-a.Head.Of.Age, longAgo) }

// stamp is the value's at a time. An expired value travels with its time to live, and without its text.
func (a *Arrival) stamp(now time.Duration) Stamp {
	s := StampOf(a.Head, a.Origin, a.Seq)
	s.Expired = a.Head.TTL > 0 && (len(a.Text) == 0 || now-a.set() >= a.Head.TTL)
	return s
}

// setBy is when the value was set at the latest, if it arrives now. One with a time to live seems older with each hop, so that it
// never lives too long. Any other seems younger.
func (a *Arrival) setBy(now time.Duration) time.Duration {
	if a.Head.TTL == 0 || a.Own && !a.isCopy() {
		return a.set()
	}
	return min(a.set()+ageError, now)
}

func newValue(now time.Duration, a *Arrival, s Stamp) *Value {
	h := a.Head
	v := &Value{
		Stamp: s, Topic: h.Topic, Headers: slices.Clip(h.Headers), Text: slices.Clip(bytes.Clone(a.Text)),
		Name: a.Name, Published: a.set(), TTL: h.TTL, Context: a.Context, Hops: a.Hops, Hidden: h.Hidden, Transient: a.Transient,
		weight: weigh(h, len(a.Text)), carried: carriage{at: longAgo}, setBy: a.setBy(now),
	}
	if h.Key != "" && h.KeyFits(len(a.Text)) { // otherwise no peer would take a copy
		v.Key = h.Key
	}
	if a.isCopy() {
		v.Name = h.Of.Name
	} else {
		v.Own = a.Own
	}
	if s.Expired {
		v.expire()
	}
	return v
}

// weigh is how many bytes a value counts. It is the same at every peer, and for a copy.
func weigh(h *wire.Head, text int) int {
	size, _ := h.Check() // it was checked before
	return overhead + size + text
}

// Deleted reports whether v is a deletion.
func (v *Value) Deleted() bool { return len(v.Text) == 0 }

// Head is that of the message that set v.
func (v *Value) Head() wire.Head {
	return wire.Head{Topic: v.Topic, Headers: v.Headers, Version: v.Version, TTL: v.TTL, Hidden: v.Hidden, Key: v.Key}
}

// AppendCopy appends v as the unsealed body of a copy that is made now. It names the message that set v, and its age.
func (v *Value) AppendCopy(b []byte, now time.Duration) []byte {
	head := v.Head()
	head.Of = wire.Source{Origin: v.Origin, Seq: v.Seq, Name: v.Name, Age: now - v.Published}
	return append(wire.AppendHead(b, &head), v.Text...)
}
