package segment

import (
	"bytes"
	"math/bits"
	"strings"

	"hearsay/internal/core/wire"
)

// bloom is a Bloom filter of the topics in a block. It also contains each prefix of a topic that ends at a level boundary. Its
// length is a power of two.
type bloom []byte

const (
	// A new Bloom filter has 1/bloomShare of the size of the block that it describes. That is about 20 bits for each message
	// with a 100-byte payload. bloom.take shrinks the filter when the block is complete.
	bloomShare = 64
	// bloomProbes is the number of bits set for each prefix. If a quarter of all bits are set, the false positive rate is 1 in
	// 256.
	bloomProbes = 4
	minBloom    = 8

	// These are the constants of the FNV-1a hash. Index files depend on the hash, so it must be the same in every run.
	hashStart = 14695981039346656037
	hashPrime = 1099511628211
)

func newBloom(blockBytes int) bloom {
	return make(bloom, max(minBloom, 1<<bits.Len(uint(blockBytes-1))/bloomShare))
}

// addTopicOf adds the topic of a message body to the filter. It does not verify the checksum of the body's wire.Head, so it may
// add text that only looks like a topic. A false positive is harmless.
func (b bloom) addTopicOf(body []byte) {
	if len(body) == 0 || body[0] != '@' {
		return
	}
	topic, _, _ := bytes.Cut(body[1:min(len(body), wire.MaxHead)], []byte(" "))
	hash := uint64(hashStart)
	for i := 0; i < len(topic); i++ {
		c := topic[i]
		if c == '%' && i+2 < len(topic) {
			c = byte(hexNumber(wire.Origin(topic[i+1 : i+3])))
			i += 2
		}
		if c == '/' {
			b.add(hash)
		}
		hash = (hash ^ uint64(c)) * hashPrime
	}
	b.add(hash)
}

// prefixHash returns the hash of the levels of f before its first wildcard. It returns false if f starts with a wildcard.
func prefixHash(f wire.Filter) (uint64, bool) {
	prefix := f.String()
	if at := strings.IndexAny(prefix, "+#"); at == 0 {
		return 0, false
	} else if at > 0 {
		prefix = prefix[:at-1]
	}
	hash := uint64(hashStart)
	for _, c := range []byte(prefix) {
		hash = (hash ^ uint64(c)) * hashPrime
	}
	return hash, true
}

// spread mixes a hash, so that each of its four 16-bit parts depends on all input bits.
func spread(hash uint64) uint64 {
	high, low := bits.Mul64(hash, 0x9e3779b97f4a7c15)
	return high ^ low
}

func (b bloom) add(hash uint64) {
	hash = spread(hash)
	for range bloomProbes {
		b[hash>>3&uint64(len(b)-1)] |= 1 << (hash & 7)
		hash >>= 16
	}
}

func (b bloom) mayHave(hash uint64) bool {
	hash = spread(hash)
	for range bloomProbes {
		if b[hash>>3&uint64(len(b)-1)]&(1<<(hash&7)) == 0 {
			return false
		}
		hash >>= 16
	}
	return true
}

// take returns a copy of b, shrunk as far as its content allows, and clears b.
func (b bloom) take() bloom {
	set := 0
	for _, c := range b {
		set += bits.OnesCount8(c)
	}
	size := len(b)
	for size > minBloom && set <= size { // after halving, at most a quarter of the bits are set
		size /= 2
	}
	folded := make(bloom, size)
	for i, c := range b {
		folded[i&(size-1)] |= c
	}
	clear(b)
	return folded
}
