package journal

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"slices"
	"time"

	"hearsay/peer/planted"
	"hearsay/peer/wire"
)

// This file is the table of kept values. Every body that enters the log is offered to it. Of the messages that set a topic, the
// one with the highest stamp wins, so the order of arrival does not matter. A deletion is a value with an empty text.

const (
	// MaxValues is how many topics may have a value or a deletion, and valuesShare of the log's limit is how many bytes these
	// may take: the log must hold all of them twice, beside other messages. At either limit a peer refuses to set more.
	MaxValues   = 100_000
	valuesShare = 4
	// Other peers may have accepted more, in a partition or with a larger log. So the table takes up to twice the limits from
	// them, and at least minTableBytes. Beyond that it drops new topics, which ValueStats.Dropped counts.
	minTableBytes = 32 << 20
	// valueBytes is what a value counts beside its head and text: about what its copy takes in the log.
	valueBytes = 256
	// DeletionLife is how long a deletion is remembered: longer than the longest retention, and so than any peer may be away.
	DeletionLife = 100 * 24 * time.Hour
)

// ErrTooManyValues is what the errors of NextVersion wrap.
var ErrTooManyValues = errors.New("the table of kept values is full")

// ValueStats counts kept values.
type ValueStats struct {
	Count      int    `json:"count"`       // topics that have a value
	Deletions  int    `json:"deletions"`   // topics whose deletion is remembered
	Bytes      int    `json:"bytes"`       // of both
	Limit      int    `json:"limit_bytes"` // beyond which this peer refuses to set more
	Copied     uint64 `json:"copied"`      // copies that this peer has published
	Superseded uint64 `json:"superseded"`  // kept messages that came after a newer value of their topic
	Refused    uint64 `json:"refused"`     // values that this peer refused to set, at a limit
	Dropped    uint64 `json:"dropped"`     // values of other peers for which the table had no room
}

// stamp orders the values of a topic: by version, and then by the ID of the message that set them.
type stamp struct {
	version uint64
	origin  wire.Origin
	seq     uint64
}

// stampOf is the stamp of a kept message, or of the one that it copies.
func stampOf(h *wire.Head, origin wire.Origin, seq uint64) stamp {
	if h.Of.Seq > 0 {
		return stamp{h.Version, h.Of.Origin, h.Of.Seq}
	}
	return stamp{h.Version, origin, seq}
}

func (s stamp) beats(other stamp) bool {
	if planted.On(planted.LastArrivalWins) {
		return s != other
	}
	return cmp.Or(cmp.Compare(s.version, other.version), cmp.Compare(s.origin, other.origin), cmp.Compare(s.seq, other.seq)) > 0
}

// value is a topic's value.
type value struct {
	stamp
	topic     string
	headers   []wire.Header
	text      []byte // empty for a deletion
	name      string // of the peer that set it
	published time.Duration
	context   wire.Context
	hops      int
	own       bool
	weight    int

	revision uint64 // of the table, when the value won
	replaced bool
	wonAt    Place // of the first message that brought it and that readers get; zero if there was none

	carrier   *Origin       // of the newest message that has it
	carriedAt time.Duration // when that was published
	trafficAt uint64        // table.traffic when that came
}

func (v *value) deleted() bool { return len(v.text) == 0 }

// hash is the value's part in one of the table's digests.
func (v *value) hash() uint64 {
	h := fnv.New64a()
	_, _ = h.Write(binary.BigEndian.AppendUint64([]byte(v.origin), v.seq)) // a hash takes all
	sum := h.Sum64() * 0x9e3779b97f4a7c15
	return sum ^ sum>>29
}

func (v *value) message(started time.Time) Message {
	return Message{
		Origin: v.origin, Seq: v.seq, Name: v.name, Hops: v.hops, Published: started.Add(v.published), Context: v.context,
		Text: v.text, Topic: v.topic, Headers: v.headers, Kept: true,
	}
}

// table is the kept values.
type table struct {
	byTopic  map[string]*value
	changes  []*value // by revision; replaced ones are removed when they are half of all
	revision uint64
	digest   uint64 // of the values
	deleted  uint64 // the digest of the deletions: apart, since peers forget them at different times
	stats    ValueStats

	traffic uint64        // bytes that the log has taken, without copies
	oldest  time.Duration // no value was carried before
	orphans bool          // an origin was forgotten, so the log may no longer serve some values
}

// unseal finds the head of a message that enters the log, and offers a kept value to the table.
func (g *Log) unseal(o *Origin, e *Entry, p Place, m *wire.Msg) {
	g.table.traffic += uint64(len(m.Body) + EntryBytes)
	size := o.sealer.HeadLen(m.Body, m.Seq)
	if size == 0 || wire.SimpleTopic(m.Body[:size]) != nil {
		e.head = uint16(size)
		return
	}
	h, ok := wire.ParseHead(m.Body[:size])
	if !ok {
		return
	}
	e.head = uint16(size)
	e.Flags |= parsed
	if h.Version == 0 {
		return
	}
	if h.Of.Seq > 0 {
		g.table.traffic -= uint64(len(m.Body) + EntryBytes)
	}
	v := g.offer(&h, o, e, m, size)
	if v != nil && v.wonAt == (Place{}) && e.Flags&Late == 0 {
		v.wonAt = p
	}
}

// offerUnkept offers the table a saved message that the log does not keep. It may be the last copy of a value.
func (g *Log) offerUnkept(origin wire.Origin, name string, seq uint64, published time.Duration, body []byte) {
	if len(body) == 0 || body[0] != '@' || !bytes.Contains(body[:min(len(body), wire.MaxHead+wire.KeptRoom)], []byte(" $keep=")) {
		return
	}
	size := wire.NewSealer(origin).HeadLen(body, seq)
	if h, ok := wire.ParseHead(body[:size]); ok && h.Version > 0 {
		g.offer(&h, &Origin{ID: origin, Name: name}, &Entry{Published: published}, &wire.Msg{Seq: seq, Body: body}, size)
		g.table.orphans = true
	}
}

// offer takes a kept message whose head has the given size. It returns the topic's value if the message has that one.
func (g *Log) offer(h *wire.Head, o *Origin, e *Entry, m *wire.Msg, size int) *value {
	t := &g.table
	s := stampOf(h, o.ID, m.Seq)
	v := t.byTopic[h.Topic]
	if v == nil || s.beats(v.stamp) {
		v = newValue(h, o, e, m, size)
		if !g.admits(v) {
			return nil
		}
		t.set(v)
	}
	if v.stamp != s {
		if h.Of.Seq == 0 {
			t.stats.Superseded++
		}
		return nil
	}
	if e.Published >= v.carriedAt {
		v.carrier = o
		v.carriedAt = e.Published
		v.trafficAt = t.traffic
		o.carries = true
		t.oldest = min(t.oldest, e.Published)
	}
	return v
}

func newValue(h *wire.Head, o *Origin, e *Entry, m *wire.Msg, size int) *value {
	v := &value{
		stamp: stampOf(h, o.ID, m.Seq), topic: h.Topic, headers: slices.Clip(h.Headers), text: slices.Clip(bytes.Clone(m.Body[size:])),
		name: o.Name, published: bounded(e.Published - h.Of.Age), hops: int(e.Hops), carriedAt: longAgo,
	}
	if h.Of.Seq > 0 {
		v.name = h.Of.Name
	} else {
		v.context = m.Context
		v.own = o.Own
	}
	v.weight = weigh(h, len(v.text))
	return v
}

// weigh is how many bytes a value counts. It is the same at every peer, and for a copy.
func weigh(h *wire.Head, text int) int {
	size, _ := h.Check() // it was checked before
	return valueBytes + size + text
}

// admits reports whether the table takes a value that beats its own.
func (g *Log) admits(v *value) bool {
	t := &g.table
	_, known := t.byTopic[v.topic]
	if v.deleted() {
		if !known && g.memory.now-v.published > DeletionLife {
			return false
		}
		if known {
			return true
		}
	}
	topics, size := t.sizeWith(v.topic, v.weight)
	fits := topics <= 2*MaxValues && size <= max(2*g.valuesLimit(), minTableBytes)
	if fits || size <= t.stats.Bytes {
		return true
	}
	t.stats.Dropped++
	return false
}

func (g *Log) valuesLimit() int { return g.Limit / valuesShare }

// sizeWith is how large the table is if a topic gets a value of the given weight.
func (t *table) sizeWith(topic string, weight int) (topics, size int) {
	if old := t.byTopic[topic]; old != nil {
		return len(t.byTopic), t.stats.Bytes - old.weight + weight
	}
	return len(t.byTopic) + 1, t.stats.Bytes + weight
}

func (t *table) set(v *value) {
	if t.byTopic == nil {
		t.byTopic = map[string]*value{}
		t.oldest = never
	}
	if old := t.byTopic[v.topic]; old != nil {
		t.remove(old)
	}
	t.revision++
	v.revision = t.revision
	t.byTopic[v.topic] = v
	t.count(v, 1)
	if len(t.changes) > 2*len(t.byTopic) {
		t.changes = slices.DeleteFunc(t.changes, func(v *value) bool { return v.replaced })
	}
	t.changes = append(t.changes, v)
}

func (t *table) remove(v *value) {
	t.count(v, -1)
	delete(t.byTopic, v.topic)
	*v = value{revision: v.revision, replaced: true} // its text is not held until the list is compacted
}

func (t *table) count(v *value, sign int) {
	t.stats.Bytes += sign * v.weight
	if v.deleted() {
		t.deleted ^= v.hash()
		t.stats.Deletions += sign
	} else {
		t.digest ^= v.hash()
		t.stats.Count += sign
	}
}

// since lists the changes after a revision, with replaced values among them.
func (t *table) since(revision uint64) []*value {
	i, _ := slices.BinarySearchFunc(t.changes, revision+1, func(v *value, r uint64) int { return cmp.Compare(v.revision, r) })
	return t.changes[i:]
}

// NextVersion returns the version with which a text of the given size beats the topic's known value, whatever the clocks say.
// The error says that the table has no room. A value that does not grow, or a deletion of one, always has.
func (g *Log) NextVersion(now time.Time, h *wire.Head, text int) (uint64, error) {
	t := &g.table
	old := t.byTopic[h.Topic]
	topics, size := t.sizeWith(h.Topic, weigh(h, text))
	grows := old == nil || text > 0 && size > t.stats.Bytes
	const remedy = "a deleted topic counts for 100 days, so use the same topics again"
	switch {
	case old == nil && topics > MaxValues:
		t.stats.Refused++
		return 0, fmt.Errorf("%w: the limit is %d topics; %s", ErrTooManyValues, MaxValues, remedy)
	case grows && size > g.valuesLimit():
		t.stats.Refused++
		return 0, fmt.Errorf("%w: the limit is %d bytes, a quarter of --retain-bytes: raise that on all peers, or delete values; %s", ErrTooManyValues, g.valuesLimit(), remedy)
	}
	version := uint64(max(now.UnixMilli(), 1))
	if old != nil && !planted.On(planted.VersionByClock) {
		version = max(version, old.version+1)
	}
	return min(version, wire.MaxVersion), nil
}

// Values returns the values of the topics that match a filter, in no stated order. Without filters it returns all.
func (g *Log) Values(filters []wire.Filter) []Message {
	var list []Message
	add := func(v *value) {
		if v != nil && !v.deleted() {
			list = append(list, v.message(g.started))
			list[len(list)-1].Current = true
		}
	}
	if len(filters) == 1 && wire.CheckTopic(filters[0].String()) == nil { // it has no wildcard
		add(g.table.byTopic[filters[0].String()])
		return list
	}
	for _, v := range g.table.changes {
		if !v.replaced && matches(filters, v.topic) {
			add(v)
		}
	}
	return list
}

// ValueStats counts the table.
func (g *Log) ValueStats() ValueStats {
	stats := g.table.stats
	stats.Limit = g.valuesLimit()
	return stats
}

// Digest is the same at peers that have the same values. The revision grows with each change of the table.
func (g *Log) Digest() (digest, revision uint64) { return g.table.digest, g.table.revision }

// DeletionsDigest is the same at peers that remember the same deletions. It fits the count of a note.
func (g *Log) DeletionsDigest() uint64 { return g.table.deleted & wire.MaxSeq }
