package lag

import (
	"fmt"
	"testing"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/read/group"
)

func TestEachShardOfAGroupIsARecord(t *testing.T) {
	position := journal.NewPosition(began, 0)
	value := func(topic string, shard int, more string) journal.Message {
		const form = `{"group":"g","shards":%d,"shard":%d,"start":"s","filters":["jobs"],"peer":"anna","position":%q%s}`
		text := fmt.Appendf(nil, form, group.SharedShards, shard, position.String(), more)
		return journal.Message{Topic: group.Key("g") + topic, Text: text, Published: began}
	}
	list := Groups([]journal.Message{value("/start/s", -1, ""), value("/3/anna", 3, `,"held":true,"error":"no paper"`)}, nil)
	if len(list) != group.SharedShards {
		t.Fatalf("there are %d records", len(list))
	}
	for i, r := range list {
		stuck := i == 3
		if r.Name != "g" || r.Shard != i || r.shards() != group.SharedShards || r.Connected || r.Open != stuck || (r.Failure != Failure{}) != stuck {
			t.Errorf("record %d is %+v", i, r)
		}
	}
}
