package maelstrom

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"

	"hearsay/lab/fleet"
	"hearsay/lab/quantity"
)

// The services are key-value stores in the network. A node's injected delay applies to both its requests and their
// responses. As in Maelstrom, partitions and message loss do not affect services.

// maxGlimpses limits the service keys for which the lab remembers the value that a node last saw. The lab uses those
// values to explain a wrong counter, and cannot do so for further keys. The same limit applies to the keys for which
// firstLook forces a stale read.
const maxGlimpses = 2 * MaxNodes

// staleMark is a prefix for the displayed type of a service's response that has a stale value, as in "stale read_ok".
const staleMark = "stale "

type service struct {
	fleet.NodeService
	store *store
}

// glimpse is the value of a key that a node last saw.
type glimpse struct {
	value string // an excerpt
	stale bool
}

func newServices(seed uint64) (list []*service) {
	for i, name := range serviceNames {
		number := firstService + i
		rng := rand.New(rand.NewPCG(seed, uint64(number)))
		list = append(list, &service{NodeService: fleet.NodeService{Number: number, Name: name}, store: newStore(name, rng)})
	}
	return list
}

// numberOf returns the number of the node or service with the given name, or 0.
func (c *Cluster) numberOf(name string) int {
	if n := c.named(name); n != nil {
		return n.Number
	}
	if i := slices.Index(serviceNames, name); i >= 0 {
		return firstService + i
	}
	return 0
}

// announce counts a request to a service, and notifies the watchers before the first one.
func (c *Cluster) announce(number int) {
	s := c.services[number-firstService]
	if s.Requests == 0 {
		c.shell.Queue(fleet.Event{At: c.Now(), Kind: Service, Peer: number, Reason: s.Name})
	}
	s.Requests++
}

// serve answers a message that has arrived at a service.
func (c *Cluster) serve(m *flight) {
	s := c.services[m.to-firstService]
	if kind := m.request.text("type"); !slices.Contains([]string{typeRead, typeWrite, typeCAS}, kind) {
		c.complain(m.from, unknownRequest(s.Name, kind)) // Maelstrom does not answer it either
		return
	}
	answer, stale := c.answerOf(s, m.from, m.request)
	answer.InReplyTo = m.request["msg_id"]
	switch {
	case answer.InReplyTo == nil:
		m.from.clue = withoutMsgID(s.Name, m.request.text("type"))
	case answer.Type == "error":
		m.from.clue = afterError(s.Name, answer)
	}
	body := answer.encode()
	line := c.envelop(s.Name, m.from.Name, body)
	// Undo the request's charge against the node's rate limit. A node that waits for each response cannot cause a
	// message storm, however fast it is.
	m.from.debt--
	kind := c.count(answer.Type, len(line))
	if stale {
		kind = staleMark + kind
	}
	c.launch(&flight{from: m.from, src: s.Number, to: m.from.Number, kind: kind, line: line}, body)
}

func (c *Cluster) answerOf(s *service, n *node, body object) (_ labBody, stale bool) {
	q := storeRequest{kind: body.text("type"), key: canonical(body["key"])}
	switch q.kind {
	case typeRead:
		q.oldest = s.Name == seqKV && n.firstLook(q.key)
	case typeWrite:
		q.to = canonical(body["value"])
	case typeCAS:
		q.from = canonical(body["from"])
		q.to = canonical(body["to"])
		q.create = !slices.Contains([]string{"null", "false"}, canonical(body["create_if_not_exists"]))
	}
	if !s.store.hasRoom(q) {
		c.complain(n, storeFull(s.Name))
		return errorBody(codeAbort, "the store is full"), false
	}
	newest := s.store.newest[q.key]
	r := s.store.serve(n.Number, q)
	stale = r.met != newest && r.left == r.met
	if stale {
		s.StaleReads++
	}
	c.glimpse(n, excerpt([]byte(q.key))+" in "+s.Name, q.kind, r, stale)
	return r.answer, stale
}

// firstLook reports whether this is the node's first read of key from seq-kv while it serves a client's read. The lab
// answers such a read with the stalest value that sequential consistency allows, so a node that trusts it fails
// reliably. Maelstrom chooses the staleness at random, so the same node passes there about half of the time.
func (cl *client) firstLook(key string) bool {
	i := slices.IndexFunc(cl.pending, func(r *request) bool { return r.operation && r.Type == typeRead })
	if i < 0 {
		return false
	}
	r := cl.pending[i]
	key = excerpt([]byte(key))
	if slices.Contains(r.keys, key) || len(r.keys) == maxGlimpses {
		return false
	}
	r.keys = append(r.keys, key)
	return true
}

// glimpse records what a node saw of a key, to explain a wrong counter later.
func (c *Cluster) glimpse(n *node, key, kind string, r result, stale bool) {
	before, known := n.glimpses[key]
	met := excerpt([]byte(r.met))
	if kind == typeWrite && known && before.value != met && c.report.Operations > 0 && c.counter.overwrite == "" {
		c.counter.overwrite = fmt.Sprintf("%s after the first request, %s wrote %s to %s when it had last seen %s, but another node had written %s since",
			quantity.Time(c.Now().Sub(c.atFirstOperation.now)), n.Name, excerpt([]byte(r.left)), key, cmp.Or(before.value, "no value"), met)
	}
	if known || kind != typeWrite && len(n.glimpses) < maxGlimpses {
		n.glimpses[key] = glimpse{value: excerpt([]byte(r.left)), stale: stale}
	}
}

// staleKey returns a key for which the node's last response from a service was stale, or "" if there is none.
func (n *node) staleKey() string {
	for _, key := range slices.Sorted(maps.Keys(n.glimpses)) {
		if n.glimpses[key].stale {
			return key
		}
	}
	return ""
}
