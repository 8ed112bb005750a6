package wills

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"hearsay/peer/internal/values"
	"hearsay/peer/mqtt/internal/dating"
	"hearsay/peer/mqtt/internal/roster"
	"hearsay/peer/wire"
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
)

// event is a message or a change of a record. Each peer's events of one kind keep their order.
type event struct {
	record  Record
	mark    Mark // zero for a change of the record
	deletes bool
	version uint64
}

type modelPeer struct {
	id     wire.ID
	side   int
	dead   bool
	table  *values.Table
	board  *Board
	viewer *Viewer
	last   map[string]string // that its reader got, by topic
	gone   map[uint64]bool   // records whose deletion it has
	sent   [3][]event        // records, births and wills, which may take different lanes
	got    map[wire.ID]*[3]int
}

type model struct {
	bug    bug
	random *rand.Rand
	now    time.Time
	peers  []*modelPeer
	live   [4]*Record // by device; nil while it is off. The first two retain
	err    error
}

func (m *model) peer(id wire.ID) *modelPeer { return m.peers[id[0]-'a'] }

func (m *model) publish(p *modelPeer, r *Record, mark Mark) {
	// Package dating has its own check. Here the versions follow the connections.
	e := event{record: *r, mark: mark, version: 2 * r.Since}
	lane := 1
	if mark.Kind != Birth {
		e.version++
		lane++
	}
	p.sent[lane] = append(p.sent[lane], e)
}

func (m *model) toggle(device int, p *modelPeer) {
	if r := m.live[device]; r != nil {
		owner := m.peer(r.Peer)
		m.publish(owner, r, r.WillMark())
		owner.sent[0] = append(owner.sent[0], event{record: *r, deletes: true})
		m.live[device] = nil
		return
	}
	name := fmt.Sprint(device)
	r := &Record{
		Connection: roster.Connection{Name: name, Since: uint64(m.now.Unix()), Peer: p.id},
		Will:       Message{Topic: name, Text: []byte("offline"), Keep: device < 2},
	}
	if !r.Will.Keep && m.bug != recordNoBirth {
		r.Birth = &Message{Topic: name, Text: []byte("online")}
	}
	m.live[device] = r
	p.sent[0] = append(p.sent[0], event{record: *r})
	m.publish(p, r, Mark{Birth, r.Source()})
}

func (m *model) receive(p *modelPeer, e *event) {
	r := &e.record
	topic, key := r.Will.Topic, fmt.Sprint(r.Since)
	text := "offline"
	writer := dating.Writer{Client: r.Client(), Since: r.Since, Count: dating.Last}
	if e.mark.Kind == Birth {
		text = "online"
		writer.Count = 1
	}
	switch {
	case e.deletes:
		p.gone[r.Since] = true
		p.board.Remove(m.now, key)
	case e.mark.Kind == "":
		if !p.gone[r.Since] && m.bug != recordNoWills {
			p.board.Set(m.now, Entry{Record: *r, Key: key})
		}
	case r.Will.Keep:
		head := wire.Head{Topic: topic, Version: e.version, Headers: []wire.Header{{Key: values.WriterHeader, Value: writer.Header(0, e.version)}}}
		if p.table.Offer(0, &values.Arrival{Head: &head, Text: []byte(text), Seq: 1}) == nil {
			return
		}
		p.last[topic] = text
		if m.bug != ignoreValues {
			p.viewer.GotValue(topic)
		}
	case m.bug == ignoreMarks || !p.viewer.GotMarked(topic, "", nil, e.mark, m.now):
		p.last[topic] = text
	}
}

// tick lets a second pass. What a dead peer has sent still spreads, as through its neighbors.
func (m *model) tick() {
	m.now = m.now.Add(time.Second)
	for _, p := range m.peers {
		for _, from := range m.peers {
			for kind, list := range from.sent {
				got := &p.got[from.id][kind]
				for ; from.side == p.side && *got < len(list) && m.random.IntN(3) > 0; *got++ {
					m.receive(p, &list[*got])
				}
			}
		}
		if !p.dead {
			m.decide(p)
			m.read(p)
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
	actions, _ := p.board.Advance(m.now, sight)
	for _, a := range actions {
		if slices.ContainsFunc(m.live[:], func(r *Record) bool { return r != nil && r.Since == a.Since }) {
			m.err = fmt.Errorf("%s writes for the live connection %v", p.id, a.Connection)
		}
		if a.Publish {
			m.publish(p, &a.Record, a.WillMark())
		}
		p.sent[0] = append(p.sent[0], event{record: a.Record, deletes: true})
		p.board.Remove(m.now, a.Key)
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
			if n.Entry.Peer == p.id {
				m.err = fmt.Errorf("%s shows the will of its own client", p.id)
			}
		case v != nil:
			p.last[n.Topic] = string(v.Text)
		}
	}
}

func (m *model) step() {
	p := m.peers[m.random.IntN(len(m.peers))]
	switch draw := m.random.IntN(40); {
	case draw < 6:
		p.side = m.random.IntN(3)
	case draw < 20 && !p.dead:
		m.toggle(m.random.IntN(len(m.live)), p)
	case draw == 20 && p != m.peers[0]:
		p.dead = true
		for i, r := range m.live {
			if r != nil && r.Peer == p.id {
				m.live[i] = nil
			}
		}
	case draw > 36 && m.bug == forgetShown:
		p.viewer = p.board.Viewer(nil)
	case draw > 36:
		p.viewer = p.board.Viewer(p.viewer.Save())
	case draw > 30:
		p.viewer.Confirm()
	}
}

func check(seed uint64, planted bug) error {
	m := &model{bug: planted, random: rand.New(rand.NewPCG(seed, 0)), now: time.Unix(1, 0)}
	ids := []wire.ID{"a", "b", "c"}
	for _, id := range ids {
		p := &modelPeer{id: id, table: values.NewTable(1 << 20), last: map[string]string{}, gone: map[uint64]bool{}}
		p.got = map[wire.ID]*[3]int{"a": {}, "b": {}, "c": {}}
		p.board = NewBoard(id, nil, p.table)
		if planted == publishOthers {
			p.board.earlier = ids
		}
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
	for _, p := range m.peers {
		for device, r := range m.live {
			if got := p.last[fmt.Sprint(device)]; !p.dead && (got == "online") != (r != nil) {
				return fmt.Errorf("the reader at %s ends on %q for device %d", p.id, got, device)
			}
		}
	}
	return m.err
}

const modelSeeds = 2000

func TestNoPeerWritesForALiveConnectionAndAllReadersEndOnTheTruth(t *testing.T) {
	for seed := range uint64(modelSeeds) {
		if err := check(seed, ""); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
}

func TestTheCheckFindsPlantedBugs(t *testing.T) {
	for _, planted := range []bug{publishOthers, forgetShown, ignoreValues, ignoreMarks, recordNoBirth, recordNoWills} {
		for seed := uint64(0); check(seed, planted) == nil; seed++ {
			if seed == modelSeeds {
				t.Fatalf("not found: %s", planted)
			}
		}
	}
}
