package group

import (
	"hash/fnv"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/wire"
)

// ShardOf returns m's shard in a group with the given number of shards. All updates of one retained value go to the same
// shard, so they stay in order.
func ShardOf(m *journal.Message, shards int) int { return new(sharder).shardOf(m, shards) }

// sharder computes ShardOf for a series of messages. It hashes a publisher's ID once for consecutive events.
type sharder struct {
	origin wire.Origin
	hash   uint64 // the hash of origin, or 0 before the first event
}

func (s *sharder) shardOf(m *journal.Message, shards int) int {
	switch {
	case shards == 1:
		return 0
	case m.Kept:
		return spread(hashOf(m.Topic), shards)
	case s.hash == 0 || m.Origin != s.origin:
		*s = sharder{origin: m.Origin, hash: hashOf(string(m.Origin))}
	}
	return spread(s.hash+m.Seq*0x9e3779b97f4a7c15, shards)
}

func hashOf(text string) uint64 {
	h := fnv.New64a()
	_, _ = h.Write([]byte(text)) // a hash cannot fail
	return h.Sum64()
}

// spread maps x to a shard with the finalizer of SplitMix64. Without it, consecutive sequence numbers would map to shards in a
// regular pattern, and a publisher that rotates through its topics could send one topic to only a few shards.
func spread(x uint64, shards int) int {
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return int((x ^ x>>31) % uint64(shards))
}
