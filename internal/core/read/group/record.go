package group

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/planted"
)

// Prefix begins the topics of all records, and the names of all members' tokens.
//
//	PREFIX HASH                   the token of a member
//	PREFIX HASH/start/START       a start
//	PREFIX HASH/SHARD/PEER        how far a peer has come in a shard
//	PREFIX HASH/SHARD/PEER/DIGEST the same, with other filters than the start has
const Prefix = "$hearsay/group/"

// startShard stands for the shard in a record that is a start.
const startShard = -1

// Key is the name of the tokens of a group's members. The topics of its records lie beneath it.
func Key(name string) string {
	sum := sha256.Sum256([]byte(name))
	return Prefix + hex.EncodeToString(sum[:12])
}

func startTopic(key, start string) string { return key + "/start/" + start }

func progressTopic(key string, shard int, peer string) string {
	return key + "/" + strconv.Itoa(shard) + "/" + peer
}

// record is a start, or the progress in one shard. Its JSON is stored, so fields may only be added.
type record struct {
	Group    string   `json:"group"`
	Shards   int      `json:"shards"`
	Shard    int      `json:"shard"` // or startShard
	Start    string   `json:"start"` // the ID of the member that wrote the start
	Filters  []string `json:"filters,omitempty"`
	Peer     string   `json:"peer"` // the name of the peer that wrote it
	Position string   `json:"position"`

	// Of a start.
	Temporary bool `json:"temporary,omitempty"` // it ends with the group's last member

	// Of progress.
	Loss               // before the position, and no confirmed message has shown it
	Attempts []attempt `json:"attempts,omitempty"` // at messages that are not confirmed
	Error    string    `json:"error,omitempty"`    // the holder's last
	Held     bool      `json:"held,omitempty"`     // the holder was not about to release the shard

	GivenUp storedGivenUp `json:"given_up,omitzero"` // Release 0.6.0 drops it.

	Handover handover `json:"handover,omitzero"` // Release 0.6.0 neither writes nor reads it.
}

// attempt counts how often members have begun with one message.
type attempt struct {
	ID    string `json:"id"`
	Count int    `json:"count"`
}

func (r *record) text() []byte {
	text, _ := json.Marshal(r) // strings and numbers cannot fail
	return text
}

// position returns a new copy. A board has only records whose positions can be read.
func (r *record) position() *journal.Position {
	p, _ := journal.ParsePosition(r.Position)
	return &p
}

// follows reports whether the record is progress from a start.
func (r *record) follows(start string) bool {
	return r.Start == start || planted.On(planted.JoinOtherStarts)
}

// entry is a record as the table of kept values has it.
type entry struct {
	record
	value journal.Message
}

// board is the records of one group, sorted by topic.
type board []*entry

// take notes a value or a deletion. It returns the new entry, or nil if the topic has no record now.
func (b *board) take(value *journal.Message) *entry {
	i, found := slices.BinarySearchFunc(*b, value.Topic, func(e *entry, topic string) int { return strings.Compare(e.value.Topic, topic) })
	if found {
		*b = slices.Delete(*b, i, i+1)
	}
	e := &entry{value: *value}
	if json.Unmarshal(value.Text, &e.record) != nil || !e.valid() {
		return nil
	}
	*b = slices.Insert(*b, i, e)
	return e
}

func (e *entry) valid() bool {
	_, err := journal.ParsePosition(e.Position)
	return err == nil && (e.Shards == 1 || e.Shards == SharedShards) && startShard <= e.Shard && e.Shard < e.Shards
}

func (b board) where(wanted func(*entry) bool) board {
	return slices.DeleteFunc(slices.Clone(b), func(e *entry) bool { return !wanted(e) })
}

func (b board) starts() board { return b.where(func(e *entry) bool { return e.Shard == startShard }) }

// has reports whether a topic's value is this text.
func (b board) has(topic string, text []byte) bool {
	return slices.ContainsFunc(b, func(e *entry) bool { return e.value.Topic == topic && slices.Equal(e.value.Text, text) })
}

// newest returns the record that was written last, or nil.
func (b board) newest() *entry {
	if len(b) == 0 {
		return nil
	}
	then := b[0].value.Published // any time will do; the ages hold also if the machine's clock was set between two records
	return slices.MinFunc(b, func(x, y *entry) int { return cmp.Compare(age(&x.value, then), age(&y.value, then)) })
}

// resume returns the record from which a member with these filters continues in a shard, and that record's position, joined with
// those of its kind. A record counts if it has each of these filters that the group has read before. The others are new, and
// begin at that position.
func (b board) resume(start *record, shard int, filters []string) (*record, *journal.Position) {
	known := b.known(start, shard, filters)
	if planted.On(planted.IgnoreFilters) {
		known = start.Filters
	}
	progress := b.where(func(e *entry) bool { return e.Shard == shard && e.follows(start.Start) && includes(e.Filters, known) })
	if len(progress) == 0 {
		return start, start.position()
	}
	base := progress.newest()
	position := base.position()
	for _, e := range progress {
		earlierBy := age(&e.value, base.value.Published) - age(&base.value, base.value.Published)
		position.JoinWritten(e.position(), position.Made.Add(-earlierBy))
	}
	return &base.record, position
}

// age is how long ago a message was published, by the log's clock.
func age(m *journal.Message, now time.Time) time.Duration { return m.TTL - m.TimeLeft(now) }
