package segment

import (
	"bytes"
	"math/bits"
	"strings"

	"hearsay/peer/wire"
)

// bloom is a Bloom filter of the topics in a block, and of their prefixes by levels. Its length is a power of two.
type bloom []byte

const (
	// bloomShare of a block is the size of its filter, before that is folded: 20 bits for each message of 100 B.
	bloomShare = 64
	// bloomProbes bits stand for a prefix. With a quarter of all bits set, one block in 256 is read in vain.
	bloomProbes = 4
	minBloom    = 8

	// These are FNV-1a's. The hash is in the index files, so it must be the same in every run.
	hashStart = 14695981039346656037
	hashPrime = 1099511628211
)

func newBloom(blockBytes int) bloom {
	return make(bloom, max(minBloom, 1<<bits.Len(uint(blockBytes-1))/bloomShare))
}

// addTopicOf adds what may be the topic of a body. It does not look at the seal: a filter may say too much.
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

// prefixHash is that of the levels of a filter before its first wildcard. It reports false if the filter begins with one.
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

// spread makes each quarter of a hash depend on all of it.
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

// take returns a copy that is as small as its content allows, and empties b.
func (b bloom) take() bloom {
	set := 0
	for _, c := range b {
		set += bits.OnesCount8(c)
	}
	size := len(b)
	for size > minBloom && set <= size { // at most a quarter of the bits of one half
		size /= 2
	}
	folded := make(bloom, size)
	for i, c := range b {
		folded[i&(size-1)] |= c
	}
	clear(b)
	return folded
}
