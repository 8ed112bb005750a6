package maelstrom

import (
	"encoding/json"
	"fmt"
	"strconv"
	"time"

	"hearsay/lab/internal/linear"
)

// LinKV is a linearizable key-value store, for which Maelstrom's tutorial builds Raft.
const LinKV Workload = "lin-kv"

const (
	// linKVTimeout is the request timeout that Maelstrom uses for this workload.
	linKVTimeout = time.Second
	// A key is replaced after maxPerKey operations, or after maxUnknownPerKey writes and cas operations with an unknown
	// result. The cost of the linearizability check grows quickly with both.
	maxPerKey        = 250
	maxUnknownPerKey = 16
)

// linKVStore generates and checks the operations of the lin-kv workload. As in Maelstrom, each key is used by two
// clients at each node, and the first of the two only reads.
type linKVStore struct {
	c       *Cluster
	keys    []*register
	current map[int]*register // The key that each group of clients uses now.
	// lastChange is when the newest acknowledged write or cas began.
	lastChange time.Time

	finals []*sweep // The final reads at each node. It is nil until they begin.
}

// register is one key and its history.
type register struct {
	key int
	ops []*registerOp
	// checked lists the operations that Cluster.Histories has passed to the linearizability checker, in the same order.
	// The checker's results are indexes into this list.
	checked []*registerOp
	readAt  []*node // The runs of nodes at which a sweep has read the key.
}

// registerOp is a read, a write or a cas. The fields from and to are those of linear.Op.
type registerOp struct {
	*operation
	register *register
	kind     linear.Kind
	from, to int
	foreign  string // The JSON that a read returned, if that is not a value which any client writes.
}

func newLinKV(c *Cluster) driver { return &linKVStore{c: c, current: map[int]*register{}} }

func (k *linKVStore) operate(s *session) {
	rng := k.c.load.rng
	round := s.index / len(k.c.nodes) // It is 0 for the first client of each node.
	reads := round%2 == 0
	if hasWriter := s.index+len(k.c.nodes) < len(k.c.sessions); reads && !hasWriter {
		reads = rng.IntN(2) == 0
	}
	r := k.registerOf(round / 2)
	op := &registerOp{operation: k.c.begin(s)}
	switch {
	case reads:
		op.kind = linear.Read
		op.from = linear.Missing
	case rng.IntN(3) == 0:
		op.kind = linear.Write
		op.to = rng.IntN(linear.Values)
	default:
		op.kind = linear.CAS
		op.from = rng.IntN(linear.Values)
		op.to = rng.IntN(linear.Values)
	}
	k.send(r, op)
}

// send adds an operation to a key's history, and sends its request.
func (k *linKVStore) send(r *register, op *registerOp) *registerOp {
	op.register = r
	r.ops = append(r.ops, op)
	request := op.request(r.key)
	if op.changes() {
		request.then = func() {
			k.lastChange = later(k.lastChange, op.invoked)
			k.c.noteProgress(op.operation)
		}
	}
	k.c.call(op.operation, request)
	return op
}

func (op *registerOp) underWay() bool { return op.completed.IsZero() }

// changed reports whether the operation is a write or a cas that was acknowledged.
func (op *registerOp) changed() bool { return op.changes() && op.outcome == outcomeOK }

// changes reports whether the operation is a write or a cas.
func (op *registerOp) changes() bool { return op.kind != linear.Read }

// registerOf returns the key for the next operation of a group of clients.
func (k *linKVStore) registerOf(group int) *register {
	if r := k.current[group]; r != nil && !r.isFull() {
		return r
	}
	k.current[group] = k.newRegister()
	return k.current[group]
}

func (k *linKVStore) newRegister() *register {
	r := &register{key: len(k.keys)}
	k.keys = append(k.keys, r)
	return r
}

func (r *register) isFull() bool {
	unknown := 0
	for _, op := range r.ops {
		if op.kind != linear.Read && op.outcome == outcomeUnknown && !op.completed.IsZero() {
			unknown++
		}
	}
	return len(r.ops) >= maxPerKey || unknown >= maxUnknownPerKey
}

func (op *registerOp) request(key int) call {
	name := mustMarshal(key)
	switch op.kind {
	case linear.Read:
		return call{body: labBody{Type: typeRead, Key: name}, field: "value", parse: op.takeValue, normal: []int{codeNoSuchKey}}
	case linear.Write:
		return call{body: labBody{Type: typeWrite, Key: name, Value: mustMarshal(op.to)}}
	}
	return call{body: labBody{Type: typeCAS, Key: name, From: &op.from, To: &op.to}, normal: []int{codeNoSuchKey, codePreconditionFailed}}
}

// takeValue records the answer of a read. Maelstrom allows any JSON there, so no value is malformed.
func (op *registerOp) takeValue(field json.RawMessage) (remedy string) {
	value, whole := integer(field)
	switch {
	case whole && value >= 0 && value < linear.Values:
		op.from = value
	case string(field) != "null":
		op.from = linear.Foreign
		op.foreign = excerpt(field)
	}
	return ""
}

// foundNoKey reports whether a read was answered with Maelstrom's error 20, key-does-not-exist.
func (op *registerOp) foundNoKey() bool { return op.kind == linear.Read && op.code == codeNoSuchKey }

// counts reports whether the operation observed the register, or may have changed it.
func (op *registerOp) counts() bool {
	return op.outcome == outcomeOK || op.foundNoKey() || op.outcome == outcomeUnknown && op.kind != linear.Read
}

// observed formats the value that a read or a cas found.
func (op *registerOp) observed() string {
	switch {
	case op.foundNoKey():
		return "no key"
	case op.from == linear.Missing:
		return "null"
	case op.from == linear.Foreign:
		return op.foreign
	}
	return strconv.Itoa(op.from)
}

// text formats the operation for an example. It omits the key, which the example's own text names.
func (op *registerOp) text() string {
	switch op.kind {
	case linear.Read:
		return "read → " + op.observed()
	case linear.Write:
		return fmt.Sprintf("write %d", op.to)
	}
	return fmt.Sprintf("cas %d to %d", op.from, op.to)
}
