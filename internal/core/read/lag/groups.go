package lag

import (
	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/member/presence"
	"hearsay/internal/core/read/group"
)

// BridgePrefix is the name prefix of a bridge's consumer group.
const BridgePrefix = "bridge/"

// NoTopic is a placeholder filter in every bridge's consumer group. It lets all other filters of the group change. It also
// gives a receive-only bridge a group, which decides which member dials.
const NoTopic = "$hearsay/none"

// Groups returns a record for each shard of each consumer group, in the order of the shards.
func Groups(values []journal.Message, tokens []presence.Token) (list []Record) {
	for _, g := range group.List(values, tokens) {
		for i, shard := range g.Shards {
			r := Record{
				Name: g.Name, Group: &g, Shard: i, Topics: g.Topics, Connected: len(g.Members) > 0,
				Filters: g.Filters, Peer: g.Peer, Position: shard.Position, Open: shard.Held, Failure: failureOf(&shard),
			}
			list = append(list, r)
		}
	}
	return list
}

// failureOf returns the error of the member that holds the shard. That error ends when the member makes progress. If there is
// no such error, failureOf describes the last message that was discarded.
func failureOf(shard *group.Progress) Failure {
	if shard.Error != "" && shard.Error != shard.GivenUp.Text {
		return NewFailure(shard.Error, shard.Saved)
	}
	if shard.GivenUp.Text == "" {
		return Failure{}
	}
	f := NewFailure(shard.GivenUp.Text, shard.GivenUp.At)
	f.Lasts = shard.Error != ""
	return f
}

// shards returns the number of shards among which the messages that match r's filters are divided.
func (r *Record) shards() int {
	if r.Group == nil {
		return 1
	}
	return len(r.Group.Shards)
}
