package watch

import (
	"hash/crc32"
	"slices"
	"time"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/fleet"
)

// The lab polls each peer for its table of kept values (like MQTT's retained messages). Watching deliveries is not
// enough, because a peer also gets values from its disk and by anti-entropy with its neighbors.

const (
	// maxTopics is how many of the most recently set topics are compared individually. Other topics are compared only by a
	// checksum.
	maxTopics = 32
	// maxWrites is how many of a topic's newest writes are remembered, to show what was replaced.
	maxWrites = 5
	// maxValue is how many bytes of a value are shown.
	maxValue = 80
)

// valueTables is the part of the Model that stores and compares what the lab has read from the peers' tables. It counts the
// writes at each peer, to know when a table must be read again.
//
// Invariant: a stored table is replaced only by a table of the peer's current run that was requested no earlier.
type valueTables struct {
	env    *environment
	roster *roster

	topics     []*topic            // the topics whose values are compared, most recently set first
	byPeer     map[int]*peerValues // what is known of each peer's values, over all its runs
	unreadable string              // why the lab cannot read tables; empty if it can
}

func newValueTables(env *environment, ros *roster) *valueTables {
	return &valueTables{env: env, roster: ros, byPeer: map[int]*peerValues{}}
}

// peerValues is what is known of one peer's values.
type peerValues struct {
	table  *table               // the table as it was read last, perhaps in an earlier run; nil if it never was
	writes uint64               // how many kept messages the peer has published or received
	newest map[string]time.Time // per topic: when the newest value that the peer has had was set
}

// table is what the lab read of a peer's values.
type table struct {
	asked   tableQuestion    // the peer's progress when the lab requested the table
	entries map[string]entry // the values of the topics that were compared at that time; a zero entry means no value
	count   int              // how many values the whole table has
	sum     uint32           // a checksum of the whole table
}

// entry is a value, identified by the ID of the message that set it.
type entry struct {
	id, text, by string
	set          time.Time
}

// tableQuestion records how many messages a peer had handled when the lab requested its kept values. The response
// reflects at least those messages.
type tableQuestion struct {
	number int    // the peer that was asked
	run    int    // the peer's run at that time
	logged uint64 // how many messages that run had published or delivered
	writes uint64 // how many kept messages the peer had published or received
}

// covers reports whether the peer had already received msg when the lab requested its kept values. ordinal is the
// position of msg in the order in which that peer received messages.
func (q *tableQuestion) covers(msg *message, ordinal uint64) bool {
	if msg.transient {
		return ordinal <= q.writes
	}
	return ordinal <= q.logged
}

// topic is a topic whose values are compared across peers.
type topic struct {
	name   string
	writes []*message // the last maxWrites messages that set or deleted the value, the newest last
}

func (vt *valueTables) of(p *place) *peerValues {
	got := vt.byPeer[p.Number]
	if got == nil {
		got = &peerValues{}
		vt.byPeer[p.Number] = got
	}
	return got
}

// lastRead returns a peer's table as it was read last, or nil.
func (vt *valueTables) lastRead(p *place) *table { return vt.of(p).table }

// writesAt counts the kept messages that a peer has published or received.
func (vt *valueTables) writesAt(p *place) uint64 { return vt.of(p).writes }

// newestValue returns when the newest value that a peer has had for a topic was set, or the zero time.
func (vt *valueTables) newestValue(p *place, topic string) time.Time { return vt.of(p).newest[topic] }

// setUnreadable records why the lab cannot read tables. An empty string means that it can.
func (vt *valueTables) setUnreadable(why string) { vt.unreadable = why }

func (vt *valueTables) topicIndex(name string) int {
	return slices.IndexFunc(vt.topics, func(t *topic) bool { return t.name == name })
}

// watchWrite records that a peer has a kept message, and adds the message's topic to the compared topics. At the limit
// maxTopics, the least recently set topic is dropped.
func (vt *valueTables) watchWrite(p *place, msg *message) {
	got := vt.of(p)
	got.writes++
	if got.newest == nil || len(got.newest) > vt.env.cfg.Messages {
		got.newest = map[string]time.Time{}
	}
	got.newest[msg.topic] = later(got.newest[msg.topic], msg.publishedAt)
	if msg.compared {
		return
	}
	msg.compared = true
	t := &topic{name: msg.topic}
	if i := vt.topicIndex(msg.topic); i >= 0 {
		t = vt.topics[i]
		vt.topics = slices.Delete(vt.topics, i, i+1)
	}
	t.writes = append(t.writes[max(0, len(t.writes)-maxWrites+1):], msg)
	vt.topics = slices.Insert(vt.topics[:min(len(vt.topics), maxTopics-1)], 0, t)
}

// askTable returns a record of a peer's progress. Call it just before requesting the peer's kept values. logged is how
// many messages the peer has published or delivered since its last start.
func (vt *valueTables) askTable(number int, logged uint64) tableQuestion {
	p := vt.roster.known(number)
	if p == nil {
		return tableQuestion{}
	}
	return tableQuestion{number: number, run: p.Run, logged: logged, writes: vt.writesAt(p)}
}

// takeTable stores the values that were read from a peer's table.
func (vt *valueTables) takeTable(q tableQuestion, values []fleet.Message) {
	p := vt.roster.known(q.number)
	if p == nil || p.Run != q.run {
		return
	}
	if last := vt.lastRead(p); last != nil && last.asked.run == q.run && last.asked.logged > q.logged {
		return
	}
	t := &table{asked: q, entries: map[string]entry{}, count: len(values)}
	for _, watched := range vt.topics {
		t.entries[watched.name] = entry{}
	}
	for i := range values {
		v := &values[i]
		t.sum += crc32.ChecksumIEEE([]byte(v.Topic + " " + v.ID))
		if _, watched := t.entries[v.Topic]; !watched {
			if len(vt.topics) == maxTopics {
				continue
			}
			vt.topics = append(vt.topics, &topic{name: v.Topic})
		}
		set, _ := time.Parse(time.RFC3339Nano, v.Time) // after an error the time is zero, so the value counts as the oldest
		t.entries[v.Topic] = entry{id: v.ID, text: quantity.Cut(v.Text, maxValue), by: v.Name, set: set}
	}
	vt.of(p).table = t
}

// hasValues reports whether any kept value is known to exist. Otherwise the tables need not be read.
func (vt *valueTables) hasValues() bool {
	return len(vt.topics) > 0 || slices.ContainsFunc(vt.roster.all(), func(p *place) bool { return p.status.values > 0 })
}

// readable returns the peers whose tables can be read now. It returns nil if no kept value is known to exist.
func (vt *valueTables) readable() (list []*place) {
	if !vt.hasValues() {
		return nil
	}
	for _, p := range vt.roster.all() {
		if p.running() && !p.Visitor {
			list = append(list, p)
		}
	}
	return list
}

// tablePause is how long to wait between two readings of the peer's table.
func (vt *valueTables) tablePause(p *place) time.Duration {
	pause := tableEvery
	if vt.tableStale(p) {
		pause = pollEvery / 2
	}
	if last := vt.lastRead(p); last != nil {
		pause *= time.Duration(1 + last.count/valuesPerPause)
	}
	return pause
}

// tableStale reports whether a peer's table is known to have changed since it was read.
func (vt *valueTables) tableStale(p *place) bool {
	last := vt.lastRead(p)
	return last == nil || last.asked.run != p.Run || last.asked.writes != vt.writesAt(p)
}

// value returns the entry for a topic in a peer's table as last read. If the lab has not read that topic, known is false.
func (vt *valueTables) value(p *place, topic string) (e entry, known bool) {
	if last := vt.lastRead(p); last != nil {
		e, known = last.entries[topic]
	}
	return e, known
}
