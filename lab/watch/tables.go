package watch

import (
	"hash/crc32"
	"slices"
	"time"

	"hearsay/lab/fleet"
	"hearsay/lab/quantity"
)

// The lab reads each peer's values from its table. Deliveries cannot tell them: a value also comes from a disk, or from a
// neighbor's table.

const (
	// maxTopics is how many topics are compared one by one: those that were set last. Of the others only a checksum is kept.
	maxTopics = 32
	// maxWrites is how many of a topic's newest writes are remembered, to show what was replaced.
	maxWrites = 5
	// maxValue is how many bytes of a value are shown.
	maxValue = 80
)

// valueTables is the part that keeps what the lab has read of the peers' tables, and compares them. It counts the writes at each
// peer, to know when a table must be read again.
//
// Invariant: a table is replaced only by one of the present run that was asked for no earlier.
type valueTables struct {
	env    *environment
	roster *roster

	topics     []*topic            // the topics whose values are compared, the one that was set last first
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
	newest map[string]time.Time // when the newest value that the peer has had was set, by topic
}

// table is what the lab read of a peer's values.
type table struct {
	asked   tableQuestion    // how far the peer was when the lab asked
	entries map[string]entry // the values of the topics that were compared then; the zero entry is no value
	count   int              // how many values the whole table has
	sum     uint32           // a checksum of the whole table
}

// entry is a value, named by the message that set it.
type entry struct {
	id, text, by string
	set          time.Time
}

// tableQuestion is how far a peer was when it was asked for its table. The answer is at least as new.
type tableQuestion struct {
	number int    // the peer that was asked
	run    int    // the peer's run at that time
	logged uint64 // how many messages that run had published or delivered
	writes uint64 // how many kept messages the peer had published or received
}

// covers reports whether a table was asked for after its peer had a message with that ordinal.
func (q *tableQuestion) covers(msg *message, ordinal uint64) bool {
	if msg.transient {
		return ordinal <= q.writes
	}
	return ordinal <= q.logged
}

// topic is one whose values are compared.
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

// newestValue is when the newest value of a topic was set that a peer has had, or zero.
func (vt *valueTables) newestValue(p *place, topic string) time.Time { return vt.of(p).newest[topic] }

// setUnreadable says why the lab cannot read tables, or with an empty text that it can.
func (vt *valueTables) setUnreadable(why string) { vt.unreadable = why }

func (vt *valueTables) topicIndex(name string) int {
	return slices.IndexFunc(vt.topics, func(t *topic) bool { return t.name == name })
}

// watchWrite notes that a peer has a kept message. Its topic takes the place of the one that was set longest ago.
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

// askTable is called before a peer is asked for its table. Logged is how many messages its run has published or delivered.
func (vt *valueTables) askTable(number int, logged uint64) tableQuestion {
	p := vt.roster.known(number)
	if p == nil {
		return tableQuestion{}
	}
	return tableQuestion{number: number, run: p.Run, logged: logged, writes: vt.writesAt(p)}
}

// takeTable takes a peer's values.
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
		set, _ := time.Parse(time.RFC3339Nano, v.Time) // without it, the value counts as the oldest
		t.entries[v.Topic] = entry{id: v.ID, text: quantity.Cut(v.Text, maxValue), by: v.Name, set: set}
	}
	vt.of(p).table = t
}

// hasValues reports whether there is a reason to read tables.
func (vt *valueTables) hasValues() bool {
	return len(vt.topics) > 0 || slices.ContainsFunc(vt.roster.all(), func(p *place) bool { return p.status.values > 0 })
}

// readable returns the peers whose tables can be read now, if there is a reason to read any.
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

// value is what a peer's table had for a topic. False says that the lab has not read that.
func (vt *valueTables) value(p *place, topic string) (e entry, known bool) {
	if last := vt.lastRead(p); last != nil {
		e, known = last.entries[topic]
	}
	return e, known
}
