package dating

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/wire"
)

// bug is a rule that the model leaves out, to see that the check finds that.
type bug string

const (
	neverRestore  bug = "a displaced write is not set again"
	ownVersions   bug = "each part has its own version"
	wallClockOnly bug = "connections are numbered by the wall clock"
)

// topics are those of one payload, in the order in which they are written.
var topics = []string{"part/0", "part/1", "head"}

type modelPeer struct {
	origin wire.Origin
	ahead  time.Duration // its wall clock
	clock  Clock
	table  *values.Table
	inbox  []values.Arrival // come in any order
}

type connection struct {
	Writer
	peer *modelPeer
}

type model struct {
	bug    bug
	random *rand.Rand
	now    time.Duration
	peers  []*modelPeer
	seq    uint64
}

func (m *model) time() time.Time { return time.Unix(1e9, 0).Add(m.now) }

func (m *model) set(p *modelPeer, w Writer, topic string, text []byte, version uint64) {
	m.seq++
	head := wire.Head{Topic: topic, Version: version, Headers: []wire.Header{{Key: values.WriterHeader, Value: w.Header(m.now, version)}}}
	a := values.Arrival{Head: &head, Text: text, Origin: p.origin, Seq: m.seq, Published: m.now}
	p.table.Offer(m.now, &a)
	for _, other := range m.peers {
		other.inbox = append(other.inbox, a)
	}
}

func (m *model) connect(client uint64) *connection {
	p := m.peers[m.random.IntN(len(m.peers))]
	p.clock.Observe(m.time(), uint64(m.time().Add(p.ahead).UnixMicro()), 0)
	return &connection{Writer{Client: client, Since: p.clock.Next(m.time()), Began: m.now}, p}
}

func (m *model) write(c *connection, text string) {
	p := c.peer
	c.Count++
	if c.Stale(p.table.Get("head")) {
		return
	}
	next := func(topic string) uint64 {
		version, _ := p.table.NextVersion(m.now, m.time().Add(p.ahead), &wire.Head{Topic: topic}, 0)
		return version
	}
	version := Shared(p.table, next("head"), topics)
	for _, topic := range topics {
		if m.bug == ownVersions {
			version = next(topic)
		}
		m.set(p, c.Writer, topic, []byte(text), version)
	}
}

func (m *model) deliver(p *modelPeer, count int) {
	m.random.Shuffle(len(p.inbox), func(i, k int) { p.inbox[i], p.inbox[k] = p.inbox[k], p.inbox[i] })
	for i := range count {
		p.table.Offer(m.now, &p.inbox[i])
	}
	p.inbox = p.inbox[count:]
	if head := Displaced(p.table, "head"); head != nil && m.bug != neverRestore {
		list, version := Restoration(p.table, head, topics[:2])
		for _, v := range list {
			w, _ := WriterOf(v)
			m.set(p, w, v.Topic, v.Text, version)
		}
	}
}

// check has a client write while it moves, and its earlier connections write late. At odd seeds there are several clients.
func check(seed uint64, planted bug) error {
	m := &model{bug: planted, random: rand.New(rand.NewPCG(seed, 0))}
	for i, origin := range []wire.Origin{"a", "b", "c"} {
		p := &modelPeer{origin: origin, ahead: -time.Duration(i) * time.Hour, table: values.NewTable(1 << 20)}
		if planted != wallClockOnly {
			p.clock.Observe(m.time(), uint64(m.time().UnixMicro()), 0)
		}
		m.peers = append(m.peers, p)
	}
	oneClient := seed%2 == 0
	connections := []*connection{m.connect(0)}
	var last string
	for step := range 20 {
		m.now += time.Duration(1+m.random.IntN(3000)) * time.Millisecond
		switch draw := m.random.IntN(5); {
		case draw == 0 || step == 0:
			connections = append(connections, m.connect(seed%2*uint64(step%3)))
			fallthrough
		case draw == 1:
			last = fmt.Sprint("acknowledged ", step)
			m.write(connections[len(connections)-1], last)
		case draw == 2:
			m.write(connections[m.random.IntN(len(connections)-1)], fmt.Sprint("late ", step))
		default:
			p := m.peers[m.random.IntN(len(m.peers))]
			m.deliver(p, m.random.IntN(len(p.inbox)+1))
		}
	}
	for round := range 30 {
		p := m.peers[round%len(m.peers)]
		m.deliver(p, len(p.inbox))
	}
	if !oneClient {
		last = string(m.peers[0].table.Get("head").Text)
	}
	for _, p := range m.peers {
		for _, topic := range topics {
			if got := string(p.table.Get(topic).Text); got != last || len(p.inbox) > 0 {
				return fmt.Errorf("%s has %q for %s, want %q; %d writes are under way", p.origin, got, topic, last, len(p.inbox))
			}
		}
	}
	return nil
}

const modelSeeds = 2000

func TestAnEarlierConnectionNeverWinsAndAllPartsHaveOneWinner(t *testing.T) {
	for seed := range uint64(modelSeeds) {
		if err := check(seed, ""); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
}

func TestTheCheckFindsPlantedBugs(t *testing.T) {
	for _, planted := range []bug{neverRestore, ownVersions, wallClockOnly} {
		for seed := uint64(0); check(seed, planted) == nil; seed++ {
			if seed == modelSeeds {
				t.Fatalf("not found: %s", planted)
			}
		}
	}
}
