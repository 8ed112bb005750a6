package maelstrom

import (
	"math/rand/v2"
)

// The key-value stores, which know nothing of the network. Keys and values are canonical JSON, and the empty text is no value.

const (
	// staleStates is how many of its states seq-kv may answer from, with the newest. The number is Maelstrom's.
	staleStates = 32
	// maxStoreBytes bounds the keys and values of a store, with entryCost for each key. Writes that would add to more are refused.
	maxStoreBytes = 64 << 20
	entryCost     = 100
)

// The types of a store's requests, beside typeRead.
const (
	typeWrite = "write"
	typeCAS   = "cas"
)

type storeRequest struct {
	kind   string
	key    string
	from   string // of a cas
	to     string // of a cas, or the value of a write
	create bool   // a cas may create the key
	oldest bool   // seq-kv answers this read from the oldest state that it may
}

// on returns what the request makes of the key's value, and the answer.
func (q storeRequest) on(value string) (string, labBody) {
	switch {
	case q.kind == typeWrite:
	case value == "" && (q.kind == typeRead || !q.create):
		return value, errorBody(codeNoSuchKey, "there is no such key")
	case q.kind == typeRead:
		return value, labBody{Type: "read_ok", Value: []byte(value)}
	case value != "" && value != q.from:
		return value, errorBody(codePreconditionFailed, "expected "+excerpt([]byte(q.from))+", found "+excerpt([]byte(value)))
	}
	return q.to, labBody{Type: q.kind + "_ok"}
}

// result is a store's answer, and the values of the key: the one that the request met, and the one that it left.
type result struct {
	answer    labBody
	met, left string
}

// store is lin-kv, seq-kv or lww-kv.
type store struct {
	name   string
	rng    *rand.Rand
	newest map[string]string
	bytes  int

	// Of seq-kv. Its states are numbered from 0.
	state     int
	undo      []entry     // for each of the last states, the entry as it was before
	positions map[int]int // by node, the state from which Maelstrom would have answered it last
	answered  map[int]int // by node, the state from which it was last answered, which is no newer

	// Of lww-kv.
	replicas [2]map[string]string
}

type entry struct{ key, value string }

func newStore(name string, rng *rand.Rand) *store {
	return &store{name: name, rng: rng, newest: map[string]string{}, positions: map[int]int{}, answered: map[int]int{}, replicas: [2]map[string]string{{}, {}}}
}

// hasRoom reports whether the store could keep what a request may write.
func (s *store) hasRoom(q storeRequest) bool {
	return q.kind == typeRead || s.bytes+s.growth(q.key, q.to) <= maxStoreBytes
}

func (s *store) growth(key, value string) int {
	if old, known := s.newest[key]; known {
		return len(value) - len(old)
	}
	return entryCost + len(key) + len(value)
}

func (s *store) serve(node int, q storeRequest) result {
	switch s.name {
	case seqKV:
		return s.sequential(node, q)
	case lwwKV:
		return s.eventual(q)
	}
	return s.apply(q, s.newest[q.key])
}

// apply carries a request out on a value of its key. What it changes becomes the newest value.
func (s *store) apply(q storeRequest, value string) result {
	next, answer := q.on(value)
	if next != value {
		s.bytes += s.growth(q.key, next)
		s.newest[q.key] = next
	}
	return result{answer: answer, met: value, left: next}
}

// sequential tries a request on any state from the node's last one on. If it would change that, it is carried out on the newest
// instead. So a read may be stale however long ago the write was, and so may a cas that fails or changes nothing.
func (s *store) sequential(node int, q storeRequest) result {
	first := s.state - len(s.undo)
	oldest := max(s.positions[node], first)
	chosen := oldest + s.rng.IntN(s.state-oldest+1)
	// The position moves on even for the oldest answer, so that a repeated read is fresh as often as in Maelstrom.
	s.positions[node] = chosen
	if q.oldest {
		chosen = max(s.answered[node], first)
	}
	value := s.valueIn(chosen, q.key)
	if next, _ := q.on(value); next == value {
		s.answered[node] = chosen
		return s.apply(q, value)
	}
	s.undo = append(s.undo, entry{q.key, s.newest[q.key]})
	if len(s.undo) == staleStates {
		s.undo = s.undo[1:]
	}
	s.state++
	s.positions[node] = s.state
	s.answered[node] = s.state
	return s.apply(q, s.newest[q.key])
}

func (s *store) valueIn(state int, key string) string {
	for _, before := range s.undo[len(s.undo)-(s.state-state):] {
		if before.key == key {
			return before.value
		}
	}
	return s.newest[key]
}

// eventual gives a request to one of two replicas. Maelstrom's documents say that they merge, but its code drops the merged
// state, so they never do. Nor does a cas create a key there.
func (s *store) eventual(q storeRequest) result {
	replica := s.replicas[s.rng.IntN(len(s.replicas))]
	q.create = false
	r := s.apply(q, replica[q.key])
	if r.left != "" {
		replica[q.key] = r.left
	}
	return r
}
