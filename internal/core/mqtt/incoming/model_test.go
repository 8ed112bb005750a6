package incoming

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// bug is a rule that the model leaves out, to see that the check finds that.
type bug string

const (
	forget     bug = "the ledger is not saved"
	neverEcho  bug = "a winner is not echoed"
	neverAgain bug = "the mesh's value is not sent again"
	ignoreIDs  bug = "a queued message counts as a stored one"
	sendsCount bug = "a value counts as crossed before its acknowledgement"
)

// window is how many messages the broker has in flight. It is small, so that acknowledgements overtake the stored messages.
const window = 2

var topics = []string{"a", "b", "c", "d", "e"}

type packet struct {
	kind  string // subscribe, publish, puback or ping
	id    uint16
	topic string
	sum   Sum
}

type value struct {
	sum         Sum
	own, echoed bool
}

// model is a Mosquitto with `topic # both 1`, a mesh, and the line between them.
type model struct {
	bug       bug
	random    *rand.Rand
	clean     bool // no side queues while the bridge is down
	qos0      bool // the mesh's values go out at QoS 0
	overtakes bool // some stored messages go before the queue, as in MQTT 5
	latest    Sum
	lost      map[string]bool // the topics whose first value was lost at QoS 0, so that the mesh expects a stored message

	retained map[string]Sum // of the broker
	queue    []packet
	inFlight int // the first so many of the queue
	lastID   uint16

	values map[string]value // of the mesh
	feed   []packet         // not acknowledged
	pages  map[int][]byte
	ledger *Ledger // nil while the bridge is down
	feedID uint16

	toMesh, toBroker []packet

	history map[string][]string // by topic
}

func (m *model) note(topic, format string, args ...any) {
	m.history[topic] = append(m.history[topic], fmt.Sprintf(format, args...))
}

func (m *model) noteAll(text string) {
	for _, topic := range topics {
		m.note(topic, "%s", text)
	}
}

func (m *model) nextID() uint16 {
	m.lastID = next(m.lastID)
	return m.lastID
}

func (m *model) payload() Sum {
	m.latest++
	return m.latest
}

func (m *model) brokerWrites(topic string, sum Sum, queues bool) {
	m.note(topic, "the broker writes %d", sum)
	m.retained[topic] = sum
	if queues {
		m.queue = append(m.queue, packet{"publish", m.nextID(), topic, sum})
	}
}

func (m *model) meshWrites(topic string, sum Sum) {
	m.note(topic, "the mesh writes %d", sum)
	m.values[topic] = value{sum: sum}
	m.send(topic, sum)
}

func (m *model) send(topic string, sum Sum) {
	p := packet{"publish", 0, topic, sum}
	if !m.qos0 {
		m.feedID = next(m.feedID)
		p.id = m.feedID
		m.feed = append(m.feed, p)
	}
	if m.ledger != nil {
		m.transmit(p)
	}
}

func (m *model) transmit(p packet) {
	m.ledger.Sent(p.topic, p.sum, p.id)
	if m.bug == sendsCount {
		m.ledger.Acknowledged(p.id)
	}
	m.toBroker = append(m.toBroker, p)
}

func (m *model) stored() (list []packet) {
	for _, i := range m.random.Perm(len(topics)) {
		if sum := m.retained[topics[i]]; sum != 0 {
			list = append(list, packet{"publish", m.nextID(), topics[i], sum})
		}
	}
	return list
}

// attempt is one to connect, at which some builds of Mosquitto queue their stored messages.
func (m *model) attempt() { m.queue = append(m.queue, m.stored()...) }

func (m *model) connect() {
	m.noteAll("connect")
	m.ledger = new(Ledger)
	for index, text := range m.pages {
		if err := m.ledger.Load(index, text); err != nil {
			panic(err)
		}
	}
	m.ledger.Touch(0)
	if m.clean {
		m.queue = nil
		m.feed = nil
	}
	full := !m.clean && m.random.IntN(4) == 0
	if full {
		m.attempt()
		m.lastID += uint16(m.random.IntN(1 << 16))
	}
	m.toMesh = append(m.toMesh, packet{kind: "subscribe", id: m.nextID()})
	stored := m.stored()
	if m.overtakes && len(m.queue) > window {
		first := min(window, len(stored))
		m.queue = slices.Insert(m.queue, window, stored[:first]...)
		stored = stored[first:]
	}
	if !full || len(m.queue) == 0 {
		m.queue = append(m.queue, stored...)
	}
	for _, p := range m.feed {
		m.transmit(p)
	}
}

// cut loses what is on the line. The next connection may be at another peer, so only the pages last.
func (m *model) cut() {
	if m.bug != forget {
		maps.Copy(m.pages, m.ledger.Changes())
	}
	m.noteAll("cut")
	m.ledger = nil
	m.toMesh = nil
	m.toBroker = nil
	m.inFlight = 0
}

// settle carries packets in a random order, until none is left.
func (m *model) settle() {
	for {
		for ; m.inFlight < min(window, len(m.queue)); m.inFlight++ {
			m.toMesh = append(m.toMesh, m.queue[m.inFlight])
		}
		switch {
		case len(m.toMesh) > 0 && (len(m.toBroker) == 0 || m.random.IntN(2) == 0):
			p := m.toMesh[0]
			m.toMesh = m.toMesh[1:]
			m.atMesh(p)
		case len(m.toBroker) > 0:
			p := m.toBroker[0]
			m.toBroker = m.toBroker[1:]
			m.atBroker(p)
		default:
			return
		}
	}
}

func (m *model) atBroker(p packet) {
	if p.kind == "puback" {
		m.queue = m.queue[1:]
		m.inFlight--
		return
	}
	m.retained[p.topic] = p.sum
	if p.id != 0 {
		m.toMesh = append(m.toMesh, packet{kind: "puback", id: p.id})
	}
}

func (m *model) atMesh(p packet) {
	switch p.kind {
	case "subscribe":
		if m.bug != ignoreIDs {
			m.ledger.Greeted(p.id)
		}
		for _, topic := range topics {
			if v := m.values[topic]; v.sum != 0 && (!v.own || v.echoed) {
				m.send(topic, v.sum)
			}
		}
	case "ping":
		m.ledger.Pinged()
	case "puback":
		m.ledger.Acknowledged(p.id)
		m.feed = slices.DeleteFunc(m.feed, func(f packet) bool { return f.id == p.id })
	case "publish":
		m.judge(p)
		m.toBroker = append(m.toBroker, packet{kind: "puback", id: p.id})
	}
}

func (m *model) judge(p packet) {
	var known *Value
	v, has := m.values[p.topic]
	if has {
		known = &Value{Sum: v.sum, Own: v.own, Outgoing: !v.own || v.echoed}
	}
	m.ledger.Received(p.id, true)
	verdict := m.ledger.Judge(p.topic, p.sum, known)
	m.note(p.topic, "%d with ID %d has verdict %d", p.sum, p.id, verdict)
	switch verdict {
	case Take, Echo:
		echo := verdict == Echo && m.bug != neverEcho
		m.values[p.topic] = value{sum: p.sum, own: true, echoed: echo}
		m.ledger.Took(p.topic, p.sum, verdict)
		if echo {
			m.send(p.topic, p.sum)
		}
	case Overrule:
		if m.bug != neverAgain {
			m.send(p.topic, v.sum)
		}
	case Drop:
	}
}

// outage changes topics on both sides, at first over a line that only seems to work. It returns the values that may result.
func (m *model) outage() map[string][]Sum {
	base := maps.Clone(m.retained)
	ofMesh, ofBroker := map[string]Sum{}, map[string]Sum{}
	unsure := map[string]bool{}
	m.lost = map[string]bool{}
	for _, noticed := range []bool{false, true} {
		for range m.random.IntN(maxSums) {
			topic := topics[m.random.IntN(len(topics))]
			sum := m.payload()
			if noticed && m.random.IntN(2) == 0 {
				m.attempt()
			}
			if m.random.IntN(2) == 0 {
				if m.random.IntN(4) == 0 && base[topic] != 0 {
					sum = 0
				}
				m.meshWrites(topic, sum)
				ofMesh[topic] = sum
				unsure[topic] = unsure[topic] || m.qos0 && !noticed
				m.lost[topic] = unsure[topic] && base[topic] == 0
				continue
			}
			if m.random.IntN(4) == 0 && !m.clean && base[topic] != 0 { // without a queue, the broker's deletions are lost
				sum = 0
				base[topic] = 0
			}
			m.brokerWrites(topic, sum, true)
			ofBroker[topic] = sum
		}
		if !noticed {
			m.cut()
		}
	}
	want := map[string][]Sum{}
	for _, topic := range topics {
		here, meshWrote := ofMesh[topic]
		there, brokerWrote := ofBroker[topic]
		switch {
		case meshWrote && brokerWrote && (unsure[topic] || (m.clean || m.overtakes) && base[topic] == 0):
			want[topic] = []Sum{here, there}
		case meshWrote:
			want[topic] = []Sum{here}
		default:
			want[topic] = []Sum{m.retained[topic]}
		}
	}
	return want
}

func (m *model) check(when string, want map[string][]Sum) error {
	for topic, sums := range want {
		here, there := m.values[topic].sum, m.retained[topic]
		if here != there || !slices.Contains(sums, here) {
			return fmt.Errorf("%s, %s is %d in the mesh and %d at the broker, want %d (clean: %v, QoS 0: %v):\n%s",
				when, topic, here, there, sums, m.clean, m.qos0, strings.Join(m.history[topic], "\n"))
		}
	}
	return nil
}

func run(seed uint64, planted bug) error {
	random := rand.New(rand.NewPCG(seed, 0))
	m := &model{
		bug: planted, random: random, clean: random.IntN(2) == 0, qos0: random.IntN(3) == 0, overtakes: random.IntN(2) == 0,
		lastID:   uint16(-random.IntN(200)),
		retained: map[string]Sum{}, values: map[string]value{}, pages: map[int][]byte{}, history: map[string][]string{},
	}
	want := map[string][]Sum{}
	for _, topic := range topics { // at the first connection, the broker wins
		if random.IntN(3) == 0 {
			m.values[topic] = value{sum: m.payload()}
			want[topic] = []Sum{m.latest}
		}
		if random.IntN(3) == 0 {
			m.brokerWrites(topic, m.payload(), false)
			want[topic] = []Sum{m.latest}
		}
	}
	for round := range 6 {
		m.connect()
		m.settle()
		if err := m.check(fmt.Sprint("after connection ", round), want); err != nil {
			return err
		}
		for range random.IntN(4) {
			topic := topics[random.IntN(len(topics))]
			if random.IntN(4) == 0 || m.lost[topic] {
				m.toMesh = append(m.toMesh, packet{kind: "ping"})
			}
			if random.IntN(2) == 0 {
				m.meshWrites(topic, m.payload())
			} else {
				m.brokerWrites(topic, m.payload(), true)
			}
			m.settle()
			if err := m.check(fmt.Sprint("after a live write in connection ", round), map[string][]Sum{topic: {m.latest}}); err != nil {
				return err
			}
		}
		want = m.outage()
	}
	return nil
}

const seeds = 3000

func TestBothSidesEndOnTheValueThatTheRuleNames(t *testing.T) {
	for seed := range uint64(seeds) {
		if err := run(seed, ""); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
}

func TestTheModelFindsPlantedBugs(t *testing.T) {
	for _, planted := range []bug{forget, neverEcho, neverAgain, ignoreIDs, sendsCount} {
		seed := uint64(0)
		for seed < seeds && run(seed, planted) == nil {
			seed++
		}
		if seed == seeds {
			t.Errorf("no seed finds that %s", planted)
		}
	}
}
