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

// Prefix is the prefix of all record topics and of all members' token names.
//
//	PREFIX HASH                     a member's token
//	PREFIX HASH/start/START         a start record
//	PREFIX HASH/SHARD/PEER          a peer's progress in a shard
//	PREFIX HASH/SHARD/PEER/DIGEST   a peer's progress with filters that differ from the start record's (see reading)
//	PREFIX HASH/inquiry/PEER        a peer's inquiry, and the tokens that answer it
const Prefix = "$hearsay/group/"

// startShard is the value of record.Shard in a start record.
const startShard = -1

// Key returns the token name that a group's members use. It is also the topic prefix of the group's records.
func Key(name string) string {
	sum := sha256.Sum256([]byte(name))
	return Prefix + hex.EncodeToString(sum[:keyBytes])
}

// keyBytes is how many bytes of the hash of a group's name its key has.
const keyBytes = 12

// keyOf returns the part of a topic or of a token's name that is a group's key, if it belongs to a group.
func keyOf(name string) string { return name[:min(len(name), len(Prefix)+2*keyBytes)] }

func startTopic(key, start string) string { return key + "/start/" + start }

func progressTopic(key string, shard int, peer string) string {
	return key + "/" + strconv.Itoa(shard) + "/" + peer
}

// record is either a start record, which has the group's initial position, or a progress record for one shard. It is stored
// as JSON, so fields may only be added.
type record struct {
	Group    string   `json:"group"`
	Shards   int      `json:"shards"`
	Shard    int      `json:"shard"` // the shard's index, or startShard
	Start    string   `json:"start"` // the ID of the start record, usually that of the member that wrote it
	Filters  []string `json:"filters,omitempty"`
	Peer     string   `json:"peer"` // the name of the peer that wrote it
	Position string   `json:"position"`

	// Only start records use this field.
	Temporary bool `json:"temporary,omitempty"` // the group is deleted when its last member leaves

	Loss // losses before Position that no member has acknowledged yet

	// Only progress records use these fields.
	Attempts []attempt `json:"attempts,omitempty"` // attempt counts of unacknowledged messages
	Error    string    `json:"error,omitempty"`    // the holder's last error
	Held     bool      `json:"held,omitempty"`     // the member still held the shard, and was not releasing it

	MemberPeers []string `json:"member_peers,omitempty"` // the names of the other peers that have had members

	GivenUp storedGivenUp `json:"given_up,omitzero"`

	Handover handover `json:"handover,omitzero"`

	Added additions `json:"added,omitempty"`
}

// attempt counts how often members have started to process one message.
type attempt struct {
	ID    string `json:"id"`
	Count int    `json:"count"`
}

func (r *record) text() []byte {
	text, _ := json.Marshal(r) // strings and numbers cannot fail
	return text
}

// position parses the record's position into a new value. Parsing cannot fail, because a board contains only valid records.
func (r *record) position() *journal.Position {
	p, _ := journal.ParsePosition(r.Position)
	return &p
}

// follows reports whether the record is based on the start record with the given ID.
func (r *record) follows(start string) bool {
	return r.Start == start || planted.On(planted.JoinOtherStarts)
}

// entry is a parsed record together with the retained value that stores it.
type entry struct {
	record
	value journal.Message
}

// board holds the records of one group, sorted by topic.
type board []*entry

// take applies a new or deleted retained value to b, the group's records. It returns the new entry, or nil if the topic no
// longer has a valid record.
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
	return err == nil && e.Added.valid() && (e.Shards == 1 || e.Shards == SharedShards) && startShard <= e.Shard && e.Shard < e.Shards
}

func (b board) where(wanted func(*entry) bool) board {
	return slices.DeleteFunc(slices.Clone(b), func(e *entry) bool { return !wanted(e) })
}

func (b board) starts() board { return b.where(func(e *entry) bool { return e.Shard == startShard }) }

// has reports whether the record at topic has exactly this text.
func (b board) has(topic string, text []byte) bool {
	return slices.ContainsFunc(b, func(e *entry) bool { return e.value.Topic == topic && slices.Equal(e.value.Text, text) })
}

// newest returns the record that was written last, or nil.
func (b board) newest() *entry {
	if len(b) == 0 {
		return nil
	}
	// Any reference time works. Ages stay comparable even if the wall clock was changed between two records.
	then := b[0].value.Published
	return slices.MinFunc(b, func(x, y *entry) int { return cmp.Compare(age(&x.value, then), age(&y.value, then)) })
}

// resume returns where a member with the given reading continues in a shard. It considers the progress records that cover
// all of its filters, ignoring filters that are new to the group. It returns the newest such record, and the merged
// position of all of them. If there is none, it returns the start record and its position.
func (b board) resume(start *record, shard int, r reading) (*record, *journal.Position) {
	known := b.known(start, shard, r.filters)
	if planted.On(planted.IgnoreFilters) {
		known = start.Filters
	}
	progress := b.where(func(e *entry) bool { return e.Shard == shard && e.follows(start.Start) && includes(r.shares(e), known) })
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

func hasExpired(m *journal.Message, now time.Time) bool { return m.TTL > 0 && m.TimeLeft(now) <= 0 }

// age is how long ago a message was published, by the log's clock.
func age(m *journal.Message, now time.Time) time.Duration { return m.TTL - m.TimeLeft(now) }
