package mqtt

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/nightly"
	"hearsay/internal/testkit"
	"hearsay/peer/node"
)

// seeds is how many a generated test runs.
func seeds(landing, atNight uint64) uint64 {
	if nightly.On() {
		return atNight
	}
	return landing
}

func pick[T comparable](random *rand.Rand, list ...T) T { return list[random.IntN(len(list))] }

// house is three whole peers under random faults, with plugs and a till that move between them.
type house struct {
	*lan
	random   *rand.Rand
	running  []*peer
	watchers []*device
	natives  []*node.Subscription
	plugs    [4]*device // nil while one is off
	till     *device    // likewise
	halfOpen []*device  // connections that their clients have given up

	granted map[string]bool   // the till's filters
	due     map[string]bool   // orders that it has yet to get
	atTill  map[string]string // the last message of each topic
}

func (h *house) start(i int, cfg node.Config) {
	p := h.add(cfg, Config{})
	h.running[i] = p
	h.watchers[i] = watch(p)
	h.natives[i] = p.listen(node.ListenOptions{Current: true})
}

// plugIn has retained wills and births for the first two plugs, and QoS 0 for the even ones.
func (h *house) plugIn(i int, p *peer) {
	birth := packet.Packet{Topic: fmt.Sprint("state/", i), QoS: byte(i % 2), Retain: i < 2, Payload: []byte("online")}
	h.plugs[i] = p.connect(fmt.Sprint("plug", i), withWill(birth.Topic), func(p *packet.Packet) {
		p.Login.Will.Retain = birth.Retain
		p.Login.Will.QoS = birth.QoS
	})
	h.plugs[i].publish(birth)
}

func (h *house) giveUp(d **device) {
	if *d != nil && h.random.IntN(2) == 0 {
		(*d).drop()
	} else if *d != nil {
		h.halfOpen = append(h.halfOpen, *d)
	}
	*d = nil
}

func (h *house) readTill() {
	if h.till == nil {
		return
	}
	for _, m := range h.till.take() {
		delete(h.due, string(m.Payload))
		h.atTill[m.Topic] = string(m.Payload)
	}
}

func (h *house) step(number int) {
	at, i := h.random.IntN(len(h.running)), h.random.IntN(len(h.plugs))
	p, orders := h.running[at], fmt.Sprint("orders/", i)
	actions := []string{"cut", "heal", "crash", "plug", "plug", "unplug", "till", "till", "till leaves", "order", "order", "wait"}
	action := actions[h.random.IntN(len(actions))]
	h.t.Log(time.Now().Format(time.TimeOnly), action, i, "at", at)
	switch action {
	case "cut":
		h.cut(p)
	case "heal":
		h.cut()
	case "crash":
		if len(h.peers) < maxPeers {
			h.start(at, p.crash())
		}
	case "plug":
		h.giveUp(&h.plugs[i])
		h.plugIn(i, p)
	case "unplug":
		h.giveUp(&h.plugs[i])
	case "till":
		h.giveUp(&h.till)
		h.till = p.connect("till", persistent)
		h.till.subscribe(1, orders)
		h.granted[orders] = true
	case "till leaves":
		h.giveUp(&h.till)
	case "order":
		office := p.connect("")
		for _, topic := range slices.Sorted(maps.Keys(h.granted)) {
			text := fmt.Sprint(topic, " in step ", number)
			office.say(topic, text)
			h.due[text] = true
		}
	case "wait":
		time.Sleep(40 * time.Second)
	}
	h.readTill()
	time.Sleep(3 * time.Second) // a crash may cost the records of the last two
}

func (d *device) connected() bool {
	d.write(&packet.Packet{Type: packet.Pingreq})
	return (<-d.answers).Type == packet.Pingresp
}

// judge heals the network, and wants the truth everywhere.
func (h *house) judge() {
	h.cut()
	for _, d := range h.halfOpen {
		d.drop()
	}
	time.Sleep(time.Minute)
	h.readTill()
	h.till = h.running[0].resume("till")
	time.Sleep(10 * time.Second)
	h.readTill()
	if len(h.due) > 0 {
		h.t.Errorf("the till lacks %v", h.due)
	}
	delete(h.atTill, "state/2") // MQTT queues no unretained message of QoS 0 for a client that is away
	views := map[string]map[string]string{"the till": h.atTill}
	for i := range h.running {
		client, native := map[string]string{}, map[string]string{}
		for _, m := range h.watchers[i].take() {
			client[m.Topic] = string(m.Payload)
		}
		for _, m := range takeNative(h.natives[i]) {
			native[m.Topic] = string(m.Text)
		}
		views[fmt.Sprint("the subscriber at ", i)] = client
		views[fmt.Sprint("the native reader at ", i)] = native
	}
	for i, plug := range h.plugs {
		want := "offline"
		if plug != nil && plug.connected() {
			want = "online"
		}
		for reader, last := range views {
			// One that began later has had nothing of an unretained topic.
			if got := last[fmt.Sprint("state/", i)]; got != want && (got != "" || i < 2) {
				h.t.Errorf("%s ends on %q for plug %d, which is %s", reader, got, i, want)
			}
		}
	}
}

func TestAHouseEndsOnTheTruthAfterRandomFaults(t *testing.T) {
	testkit.Slow(t)
	nightly.Long(t)
	for seed := range seeds(6, 300) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			withLAN(t, 0, func(l *lan) {
				h := &house{
					lan: l, random: rand.New(rand.NewPCG(seed, 0)),
					running: make([]*peer, 3), watchers: make([]*device, 3), natives: make([]*node.Subscription, 3),
					granted: map[string]bool{}, due: map[string]bool{}, atTill: map[string]string{},
				}
				for i := range h.running {
					h.start(i, node.Config{Data: l.t.TempDir()})
				}
				h.running[1].setClock(-time.Hour)
				h.till = h.running[0].connect("till", persistent)
				h.till.subscribe(1, "state/#")
				for i := range h.plugs {
					h.plugIn(i, h.running[i%3])
				}
				time.Sleep(10 * time.Second)
				for number := range 25 {
					h.step(number)
				}
				h.judge()
			})
		})
	}
}
