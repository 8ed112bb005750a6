package wills

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/mqtt/dating"
	"hearsay/internal/core/mqtt/roster"
	"hearsay/internal/core/wire"
)

// bug is a rule that the model leaves out, to see that the check finds that.
type bug string

const (
	publishOthers bug = "a peer takes the records of others for its own"
	forgetShown   bug = "a reader that resumes forgets what it was shown"
	ignoreValues  bug = "a viewer is not told of values"
	ignoreMarks   bug = "a viewer is not told of published wills"
	recordNoBirth bug = "a record lacks the birth"
	recordNoWills bug = "records stay at their peer"
	shortDelay    bug = "a will is due a second early"
	longDelay     bug = "a will is due a second late"
	overwrite     bug = "an abandoned will is published over any value"
)

// The lanes. Each peer's events keep their order only within one.
const (
	recordLane = iota
	birthLane
	willLane
	lanes
)

// change is that of a record. A deletion beats the generations up to its own.
type change struct {
	record     Record
	generation int
	deletes    bool
}

// message is a birth, a will, or a note: a retained write of another client.
type message struct {
	topic   string
	text    string
	mark    Mark   // zero for a note
	version uint64 // 0 unless it is retained
	via     wire.ID
	sent    time.Time
}

// event has a change or a message.
type event struct {
	change  *change
	message *message
}

type modelPeer struct {
	id      wire.ID // of its run
	earlier []wire.ID
	side    int
	dead    bool
	table   *values.Table
	records map[uint64]*change  // the winning one, by connection
	values  map[string]*message // that the table has, by topic
	board   *Board
	viewer  *Viewer
	last    map[string]string // that its reader got, by topic
	sent    [lanes][]event
	got     [3][lanes]int // by sender

	unseenSince map[uint64]time.Time // by connection: since when this run has its record, and has had its client out of sight
	deletedAt   map[uint64]time.Time // by connection: when this run last got the deletion of its record
}

type model struct {
	bug    bug
	random *rand.Rand
	now    time.Time
	peers  []*modelPeer
	live   [4]*Record // by device; nil while it is off. The first two retain
	judge
}

func (m *model) peer(id wire.ID) *modelPeer { return m.peers[id[0]-'a'] }

func keyOf(r *Record) string { return fmt.Sprint(r.Since) }

func (m *model) isLive(r *Record) bool {
	return slices.ContainsFunc(m.live[:], func(live *Record) bool { return live != nil && live.Connection == r.Connection })
}

// version is that of a write which is made now. A second has one step, and then a tick.
func (m *model) version() uint64 { return uint64(m.now.UnixMilli()) }

func (m *model) publish(p *modelPeer, lane int, w message) {
	w.via = p.id
	w.sent = m.now
	p.sent[lane] = append(p.sent[lane], event{message: &w})
	if w.version > 0 {
		m.receiveMessage(p, &w)
	}
}

func (m *model) publishWill(p *modelPeer, r *Record) {
	w := message{topic: r.Will.Topic, text: "offline", mark: r.WillMark()}
	if r.Will.Keep {
		w.version = r.VersionIn(p.table)
	}
	m.publish(p, willLane, w)
}

func (m *model) write(p *modelPeer, c change) {
	p.sent[recordLane] = append(p.sent[recordLane], event{change: &c})
	m.receiveChange(p, &c)
}

func (m *model) connect(device int, p *modelPeer) {
	m.now = m.now.Add(10 * time.Millisecond) // connections and versions differ
	name := fmt.Sprint(device)
	r := &Record{
		Connection: roster.Connection{Name: name, Since: m.version(), Peer: p.id},
		Will:       Message{Topic: name, Text: []byte("offline"), Keep: device < 2},
		Delay:      []time.Duration{0, 0, 2 * time.Second, 9 * time.Second}[m.random.IntN(4)],
		Version:    m.version() + 1, // above the birth's, since the model restores no displaced write
	}
	birth := message{topic: name, text: "online", mark: Mark{Birth, r.Source()}}
	switch {
	case r.Will.Keep:
		birth.version = m.version()
	case m.bug != recordNoBirth:
		r.Birth = &Message{Topic: name, Text: []byte("online")}
	}
	m.live[device] = r
	m.noteConnection(device, r)
	m.write(p, change{record: *r})
	m.publish(p, birthLane, birth)
}

func (m *model) disconnect(device int) {
	r := m.live[device]
	m.live[device] = nil
	m.devices[device].mayCoverNote = true
	m.publishWill(m.peer(r.Peer), r)
	m.write(m.peer(r.Peer), change{record: *r, generation: math.MaxInt, deletes: true})
}

func (m *model) receiveChange(p *modelPeer, c *change) {
	r := &c.record
	old := p.records[r.Since]
	if old != nil && (c.generation < old.generation || c.generation == old.generation && (old.deletes || !c.deletes)) {
		return
	}
	p.records[r.Since] = c
	if !c.deletes {
		m.setRecord(p, r)
		return
	}
	delete(p.unseenSince, r.Since)
	p.deletedAt[r.Since] = m.now
	p.board.Remove(m.now, keyOf(r))
	if r.Peer == p.id && m.isLive(r) {
		m.write(p, change{record: *r, generation: c.generation + 1})
	}
}

func (m *model) setRecord(p *modelPeer, r *Record) {
	e := Entry{Record: *r, Key: keyOf(r)}
	switch m.bug {
	case recordNoWills:
		return
	case shortDelay:
		e.Delay -= time.Second
	case longDelay:
		e.Delay += time.Second
	}
	p.board.Set(m.now, e)
}

func (m *model) receiveMessage(p *modelPeer, w *message) {
	if w.version == 0 {
		if m.bug == ignoreMarks || !p.viewer.GotMarked(w.topic, "", nil, w.mark, m.now) {
			p.last[w.topic] = w.text
		}
		return
	}
	writer := dating.Writer{Client: w.mark.Client, Since: w.mark.Since, Count: dating.Last}
	if w.mark.Kind == Birth {
		writer.Count = 1
	}
	head := wire.Head{Topic: w.topic, Version: w.version, Headers: []wire.Header{{Key: values.WriterHeader, Value: writer.Header(0, w.version)}}}
	revision := p.table.Revision()
	p.table.Offer(0, &values.Arrival{Head: &head, Text: []byte(w.text), Origin: wire.Origin(w.via), Seq: 1})
	if p.table.Revision() == revision {
		return
	}
	p.values[w.topic] = w
	p.last[w.topic] = w.text
	if m.bug != ignoreValues {
		p.viewer.GotValue(w.topic)
	}
}

// reconnectDeclared has a client connect again if its peer has got its will from another peer.
func (m *model) reconnectDeclared(p *modelPeer) {
	for device, r := range m.live {
		if r == nil || r.Peer != p.id {
			continue
		}
		if w := p.values[r.Will.Topic]; w != nil && w.mark == r.WillMark() {
			m.disconnect(device)
			m.connect(device, p)
		}
	}
}

// tick lets a second pass. What a dead peer has sent still spreads, as through its neighbors.
func (m *model) tick() {
	m.now = m.now.Truncate(time.Second).Add(time.Second)
	for _, p := range m.peers {
		m.deliver(p)
	}
	for _, p := range m.peers {
		if !p.dead {
			m.decide(p)
			m.read(p)
			m.checkNotLate(p)
		}
	}
	for _, p := range m.peers {
		m.reconnectDeclared(p)
	}
}

func (m *model) deliver(p *modelPeer) {
	for i, from := range m.peers {
		for lane, list := range from.sent {
			got := &p.got[i][lane]
			for ; from.side == p.side && *got < len(list) && m.random.IntN(3) > 0; *got++ {
				if e := list[*got]; e.change != nil {
					m.receiveChange(p, e.change)
				} else {
					m.receiveMessage(p, e.message)
				}
			}
		}
	}
}

func (m *model) decide(p *modelPeer) {
	sight := roster.Roster{}
	for _, r := range m.live {
		if r != nil && m.peer(r.Peer).side == p.side {
			sight.Arrived(r.Connection)
		}
	}
	m.noteSight(p, sight)
	actions, _ := p.board.Advance(m.now, sight)
	for _, a := range actions {
		if m.bug == overwrite && a.Will.Keep && m.dueFor(p, &a.Record) >= day {
			a.Publish = true
		}
		m.checkAction(p, &a, sight)
		if a.Publish {
			m.publishWill(p, &a.Record)
		}
		m.write(p, change{record: a.Record, generation: p.records[a.Since].generation, deletes: true})
	}
}

func (m *model) read(p *modelPeer) {
	for _, n := range p.viewer.Update(func(string) bool { return true }) {
		switch v := p.table.Get(n.Topic); {
		case n.Birth:
			p.last[n.Topic] = "online"
		case n.Again != nil:
			p.last[n.Topic] = "offline"
		case n.Entry != nil:
			p.last[n.Topic] = "offline"
			m.checkShown(p, n.Entry)
		case v != nil:
			p.last[n.Topic] = string(v.Text)
		}
	}
}

// start begins a run of a peer, with the records and the values of its folder.
func (m *model) start(p *modelPeer) {
	p.dead = false
	p.unseenSince = map[uint64]time.Time{}
	p.deletedAt = map[uint64]time.Time{}
	p.board = NewBoard(p.id, p.earlier, p.table)
	if m.bug == publishOthers {
		p.board.earlier = []wire.ID{"a", "b", "c"}
	}
	for _, since := range slices.Sorted(maps.Keys(p.records)) {
		if c := p.records[since]; !c.deletes {
			m.setRecord(p, &c.record)
		}
	}
}

func (m *model) restart(p *modelPeer) {
	p.earlier = append(p.earlier, p.id)
	p.id += "+"
	m.start(p)
	p.viewer = p.board.Viewer(p.viewer.Save())
}

func (m *model) kill(p *modelPeer) {
	p.dead = true
	for i, r := range m.live {
		if r != nil && r.Peer == p.id {
			m.live[i] = nil
		}
	}
}

func (m *model) step() {
	p := m.peers[m.random.IntN(len(m.peers))]
	device := m.random.IntN(len(m.live))
	switch draw := m.random.IntN(46); {
	case draw < 6:
		p.side = m.random.IntN(3)
	case draw < 20 && m.live[device] != nil:
		m.disconnect(device)
	case draw < 20 && !p.dead:
		m.connect(device, p)
	case draw < 20:
	case draw < 22 && p != m.peers[0]:
		m.kill(p)
	case draw == 22 && p.dead:
		m.restart(p)
	case draw == 23:
		m.now = m.now.Add(day - 10*time.Second) // the ticks that follow cross the end of a day
	case draw >= 24 && draw < 27 && !p.dead:
		m.leaveNote(device%2, p)
	case draw > 42 && m.bug == forgetShown:
		p.viewer = p.board.Viewer(nil)
	case draw > 42:
		p.viewer = p.board.Viewer(p.viewer.Save())
	case draw > 36:
		p.viewer.Confirm()
	}
}

func (m *model) leaveNote(device int, p *modelPeer) {
	m.now = m.now.Add(10 * time.Millisecond)
	note := message{topic: fmt.Sprint(device), text: fmt.Sprint("note ", m.version()), version: m.version()}
	m.noteNote(device, note.text, p.id)
	m.publish(p, birthLane, note)
}

func check(seed uint64, planted bug) error {
	m := &model{bug: planted, random: rand.New(rand.NewPCG(seed, 0)), now: time.Unix(1, 0)}
	for _, id := range []wire.ID{"a", "b", "c"} {
		p := &modelPeer{
			id: id, table: values.NewTable(1 << 20),
			records: map[uint64]*change{}, values: map[string]*message{}, last: map[string]string{},
		}
		m.start(p)
		p.viewer = p.board.Viewer(nil)
		m.peers = append(m.peers, p)
	}
	for range 60 {
		m.step()
		m.tick()
	}
	for _, p := range m.peers {
		p.side = 0
	}
	for range 60 {
		m.tick()
	}
	m.checkEnd()
	return m.err
}

const modelSeeds = 1000

func TestWillsComeOnTimeSpareNewerValuesAndAllReadersEndOnTheTruth(t *testing.T) {
	for seed := range uint64(modelSeeds) {
		if err := check(seed, ""); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
}

func TestTheCheckFindsPlantedBugs(t *testing.T) {
	bugs := []bug{publishOthers, forgetShown, ignoreValues, ignoreMarks, recordNoBirth, recordNoWills, shortDelay, longDelay, overwrite}
	for _, planted := range bugs {
		for seed := uint64(0); check(seed, planted) == nil; seed++ {
			if seed == modelSeeds {
				t.Fatalf("not found: %s", planted)
			}
		}
	}
}
