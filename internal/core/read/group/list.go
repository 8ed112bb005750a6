package group

import (
	"slices"
	"strings"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/member/presence"
)

// Summary is a group as any peer can see it.
type Summary struct {
	Name      string
	Filters   []string // those of its last record
	Peer      string   // the name of the peer that wrote that
	Temporary bool     // it ends with its last member
	Members   []Present
	Shards    []Progress
	Topics    []string // of its records, the starts last. To delete them in this order removes the group
}

// Present is a member that is in reach.
type Present struct {
	ID     string
	Peer   string // the name of its peer
	Label  string
	Shards []int  // those that it holds; none if it stands by
	Job    string // the ID of the message that it has worked on for slowAfter or longer
}

// Progress is how far a group is in one shard. ShardOf says which of the messages behind the position wait in it.
type Progress struct {
	Position string
	Loss               // before the position, and not yet shown to a member
	Error    string    // its holder's last
	Held     bool      // that holder has not released it
	Saved    time.Time // when the last record was written
	GivenUp  GivenUp   // of any holder
}

// List returns the groups that the values and tokens under Prefix tell of, sorted by name.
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
	slices.SortFunc(list, func(a, b Summary) int { return strings.Compare(a.Name, b.Name) })
	return list
}

func summarize(b board, members roster) Summary {
	last := b.newest()
	sum := Summary{Name: last.Group, Filters: last.Filters, Peer: last.Peer}
	starts := b.starts()
	for _, e := range slices.Concat(b.where(func(e *entry) bool { return e.Shard != startShard }), starts) {
		sum.Topics = append(sum.Topics, e.value.Topic)
	}
	start := last
	if len(starts) > 0 {
		start = starts[max(0, slices.IndexFunc(starts, func(e *entry) bool { return e.Start == last.Start }))]
	}
	sum.Temporary = start.Temporary
	for i := range start.Shards {
		base, position := b.resume(&start.record, i, sum.Filters)
		sum.Shards = append(sum.Shards, Progress{
			Position: position.String(), Loss: base.Loss, Error: base.Error, Held: base.Held, Saved: b.savedAt(base),
			GivenUp: b.lastGivenUp(i, func(e *entry) time.Time { return e.value.Published }),
		})
	}
	for _, t := range members {
		member := Present{ID: t.ID, Peer: t.peer, Label: t.Label, Job: t.Job}
		for i := range min(t.Shards, SharedShards) {
			if t.holds(i) {
				member.Shards = append(member.Shards, i)
			}
		}
		sum.Members = append(sum.Members, member)
	}
	return sum
}

// savedAt is when one of the board's records was written.
func (b board) savedAt(r *record) time.Time {
	return b[slices.IndexFunc(b, func(e *entry) bool { return &e.record == r })].value.Published
}
