package lag

import (
	"hearsay/internal/group"
	"hearsay/internal/presence"
	"hearsay/peer/journal"
)

// BridgePrefix begins the name of a bridge's consumer group.
const BridgePrefix = "bridge/"

// NoTopic is a filter of every bridge's group. So all others may change, and one that only receives has a group that decides who dials.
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

// failureOf is the holder's error, which ends when it makes progress. Without one, it is the last message that was given up.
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

// shards is among how many records the messages of r's filters are divided.
func (r *Record) shards() int {
	if r.Group == nil {
		return 1
	}
	return len(r.Group.Shards)
}
