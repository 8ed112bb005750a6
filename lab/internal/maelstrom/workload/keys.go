package workload

import (
	"math/bits"
	"math/rand/v2"
)

// These constants control how the kafka and txn-rw-register workloads choose keys. Maelstrom uses the same values.
const (
	// liveKeys is how many keys are in use at a time. Each is twice as likely as the previous one, so operations often
	// conflict.
	liveKeys = 10
	// WritesPerKey is how many writes a key gets before a new key replaces it.
	WritesPerKey = 16
)

// Keyspace chooses keys, which count from 0. The writes of each key have the values 1, 2, 3 and so on, so a value that is read
// identifies its write.
type Keyspace struct {
	rng    *rand.Rand
	live   [liveKeys]int
	writes [liveKeys]int // How many writes each live key has had.
	count  int           // How many keys there have been.
}

// NewKeyspace returns a keyspace without writes.
func NewKeyspace(rng *rand.Rand) *Keyspace {
	k := &Keyspace{rng: rng, count: liveKeys}
	for i := range k.live {
		k.live[i] = i
	}
	return k
}

// slot returns a random index into k.live. Each index is twice as likely as the one before.
func (k *Keyspace) slot() int { return bits.Len(1+k.rng.UintN(1<<liveKeys-1)) - 1 }

// NextRead chooses the key of a read.
func (k *Keyspace) NextRead() (key int) { return k.live[k.slot()] }

// NewKey returns a key that has not been used.
func (k *Keyspace) NewKey() int {
	k.count++
	return k.count - 1
}

// NextWrite chooses the key and the value of a write.
func (k *Keyspace) NextWrite() (key, value int) {
	i := k.slot()
	if k.writes[i] == WritesPerKey {
		k.live[i] = k.NewKey()
		k.writes[i] = 0
	}
	k.writes[i]++
	return k.live[i], k.writes[i]
}
