package group

import (
	"testing"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/wire"
)

func TestAMessagesShardDoesNotDependOnEarlierMessages(t *testing.T) {
	var series sharder
	for seq := range uint64(100) {
		m := journal.Message{Origin: []wire.Origin{"", "till.1", "till.2"}[seq/4%3], Seq: seq, Topic: "jobs", Kept: seq%7 == 3}
		if got, want := series.shardOf(&m, SharedShards), ShardOf(&m, SharedShards); got != want {
			t.Errorf("%s is in shard %d, and alone in %d", m.ID(), got, want)
		}
	}
}
