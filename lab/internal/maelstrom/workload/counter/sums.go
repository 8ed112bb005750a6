// Package counter has the workloads g-counter, whose counter only grows, and pn-counter, whose
// counter can also be decremented. Only their final reads are checked.
package counter

import "math/big"

// possibleSums holds the values that a final read may have.
type possibleSums struct {
	sum    int     // the sum of the acknowledged adds
	unsure big.Int // for k > 0, bit k is set if some subset of the unacknowledged adds sums to k
}

// mayAdd records an unacknowledged add, which may or may not have taken effect.
func (k *possibleSums) mayAdd(delta int) {
	k.unsure.SetBit(&k.unsure, 0, 1)
	k.unsure.Or(&k.unsure, new(big.Int).Lsh(&k.unsure, uint(delta)))
}

func (k *possibleSums) most() int { return k.sum + max(0, k.unsure.BitLen()-1) }

func (k *possibleSums) allows(value int) bool {
	return value == k.sum || value > k.sum && k.unsure.Bit(value-k.sum) == 1
}
