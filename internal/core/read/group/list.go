package group

import (
	"slices"
	"sort"
	"strings"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/member/presence"
	"hearsay/internal/core/wire"
)

// Summary describes a consumer group. Any peer can compute it.
type Summary struct {
	Name      string
	Filters   []string // the filters of the active members, or else those in the group's newest record
	Unread    []string // former filters, whose messages wait for a member that has them
	Peer      string   // the name of the peer that wrote the newest record
	Temporary bool     // the group is deleted when its last member leaves
	Members   []Present
	Shards    []Progress
	Saved     time.Time // when any of the group's records was last written
	// The topics of the group's records, with the start records last. Deleting them in this order removes the group.
	Topics []string
}

// Present describes a reachable member of a group.
type Present struct {
	ID     string
	Peer   string // the name of its peer
	Label  string
	Shards []int  // the shards that the member holds; empty for a standby
	Job    string // the ID of the message that the member has been processing for at least slowAfter
	Awaits string // the name of a peer that has jobs which the member's peer lacks; the member stands by meanwhile

	// Error is a standby's last error, saved at FailedAt. Members at one peer share their records, and so they share this error.
	Error    string
	FailedAt time.Time
}

// Progress is a group's position in one shard. Use ShardOf to find which messages after the position belong to the shard.
type Progress struct {
	Position string
	UnreadAt string    // the position for the filters in Summary.Unread; empty if there are none
	Loss               // messages lost before the position and not yet reported to a member
	Error    string    // the last error of the shard's holder
	Held     bool      // the holder has not released the shard
	Saved    time.Time // when the last record was written
	GivenUp  GivenUp   // the last error about a discarded message, from any holder
}

// List returns the groups found in the retained values and presence tokens under Prefix, sorted by name.
func List(values []journal.Message, tokens []presence.Token) []Summary {
	boards := map[string]board{}
	for i := range values {
		if rest, ok := strings.CutPrefix(values[i].Topic, Prefix); ok {
			hash, _, _ := strings.Cut(rest, "/")
			b := boards[Prefix+hash]
			b.take(&values[i])
			boards[Prefix+hash] = b
		}
	}
	members := rosters(tokens)
	var list []Summary
	for key, b := range boards {
		if len(b) > 0 {
			list = append(list, summarize(b, members[key]))
		}
	}
	sort.Slice(list, func(i, j int) bool { return list[i].Name < list[j].Name })
	return list
}

func summarize(b board, members roster) Summary {
	last := b.newest()
	sum := Summary{Name: last.Group, Filters: b.presentFilters(members), Peer: last.Peer}
	starts := b.starts()
	for _, e := range slices.Concat(b.where(func(e *entry) bool { return e.Shard != startShard }), starts) {
		sum.Topics = append(sum.Topics, e.value.Topic)
		if e.value.Published.After(sum.Saved) {
			sum.Saved = e.value.Published
		}
	}
	start := last
	if len(starts) > 0 {
		start = starts[max(0, slices.IndexFunc(starts, func(e *entry) bool { return e.Start == last.Start }))]
	}
	sum.Temporary = start.Temporary
	sum.Unread = b.unread(&start.record, sum.Filters)
	for i := range start.Shards {
		base, position := b.resume(&start.record, i, b.reading(&start.record, i, sum.Filters, byWallClock))
		sum.Shards = append(sum.Shards, Progress{
			Position: position.String(), Loss: base.Loss, Error: base.Error, Held: base.Held, Saved: b.savedAt(base),
			GivenUp: b.lastGivenUp(i, func(e *entry) time.Time { return e.value.Published }),
		})
		if len(sum.Unread) > 0 {
			_, position = b.resume(&start.record, i, b.reading(&start.record, i, sum.Unread, byWallClock))
			sum.Shards[i].UnreadAt = position.String()
		}
	}
	for _, t := range members {
		if b.isLeftOver(&t, members) {
			continue
		}
		member := Present{ID: t.ID, Peer: t.peer, Label: t.Label, Job: t.Job, Awaits: t.Awaits}
		for i := range min(t.Shards, SharedShards) {
			if t.holds(i) && t.Awaits == "" {
				member.Shards = append(member.Shards, i)
			}
		}
		if e := b.lastFailureAt(t.run.ID()); e != nil && t.Holds == 0 {
			member.Error = e.Error
			member.FailedAt = e.value.Published
		}
		sum.Members = append(sum.Members, member)
	}
	return sum
}

// lastFailureAt returns a peer's newest record if its holder has released the shard after an error, and otherwise nil.
func (b board) lastFailureAt(peer wire.ID) *entry {
	e := b.where(func(e *entry) bool { return e.value.Origin.ID() == peer }).newest()
	if e == nil || e.Held || e.Error == "" {
		return nil
	}
	return e
}

// isLeftOver reports whether t is the stale presence token of a member whose peer was killed and has restarted. Such a token
// stays until it expires. A restart can change the peer's ID, so members are matched by peer name and label. Nothing says
// which of two runs is newer, so the run that wrote a record last counts as the live one.
func (b board) isLeftOver(t *token, members roster) bool {
	return slices.ContainsFunc(members, func(other token) bool {
		if other.run == t.run || other.peer != t.peer || other.Label != t.Label || t.Label == "" {
			return false
		}
		if e := b.where(func(e *entry) bool { return e.value.Origin == t.run || e.value.Origin == other.run }).newest(); e != nil {
			return e.value.Origin == other.run
		}
		return other.run > t.run
	})
}

// savedAt returns the time at which r was written. The board must contain r.
func (b board) savedAt(r *record) time.Time {
	return b[slices.IndexFunc(b, func(e *entry) bool { return &e.record == r })].value.Published
}
