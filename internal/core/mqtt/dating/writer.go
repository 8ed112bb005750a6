package dating

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"hearsay/internal/core/kv/values"
)

// Last is the Writer.Count of an MQTT will.
// As the highest count, it orders the will after all other retained messages of its connection.
const Last = math.MaxUint32

// ageError is an upper bound on how much two peers can disagree about the age of a message or a connection.
const ageError = time.Second

// Writer identifies the client connection that published a retained message, and the message's number in that connection.
// Peers use it to order the retained messages of one client. Its times use the same clock as values.Value.Published.
type Writer struct {
	Client uint64        // Client is the Hash that identifies the client.
	Since  uint64        // Since is the connection's number. A later connection has a higher one.
	Count  uint32        // Count is the write's number within the connection.
	Began  time.Duration // Began is when the connection started.
}

// Hash returns a 48-bit hash that represents text in a header. Hashes are stored, so the function must never change.
func Hash(text string) uint64 {
	sum := sha256.Sum256([]byte(text))
	return binary.BigEndian.Uint64(sum[:]) >> 16
}

// OfSite returns the Writer for a retained message that a bridge has brought from another site.
// The site takes the place of the client, and the version takes the place of the connection's number.
// Began is ten years in the past, so the age check in Stale always passes, and only the versions decide.
func OfSite(site string, version uint64) Writer {
	return Writer{Client: Hash("site " + site), Since: version, Began: -10 * 365 * 24 * time.Hour}
}

// Blank is a placeholder with the same length as every result of Writer.Header.
// It reserves room in a message until the real header is known.
var Blank = Writer{}.Header(0, 0)

// Header encodes w as the value of values.WriterHeader, for a message that is published now with the given version.
// The text includes the low 32 bits of the version.
// If a program later republishes the message, for example from a backup, the version differs and WriterOf ignores the stale header.
func (w Writer) Header(now time.Duration, version uint64) string {
	age := uint32(max(now-w.Began+time.Second-1, 0) / time.Second)
	return fmt.Sprintf("%012x:%016x:%08x %08x:%08x", w.Client, w.Since, w.Count, age, uint32(version))
}

// WriterOf returns the Writer of v, and whether v has one. v may be nil.
func WriterOf(v *values.Value) (Writer, bool) {
	if v == nil {
		return Writer{}, false
	}
	text := values.Header(v.Headers, values.WriterHeader)
	var fields []uint64
	for digits := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ':' || r == ' ' }) {
		if number, err := strconv.ParseUint(digits, 16, 64); err == nil {
			fields = append(fields, number)
		}
	}
	if len(text) != len(Blank) || len(fields) != 5 || uint32(fields[4]) != uint32(v.Version) {
		return Writer{}, false
	}
	return Writer{Client: fields[0], Since: fields[1], Count: uint32(fields[2]), Began: v.Published - time.Duration(fields[3])*time.Second}, true
}

// Stale reports whether v was written after w by the same client. v may be nil.
// If v is from another connection, that connection needs a higher number, and v must have been published after w.Began.
// The number alone is not enough, because a peer that starts alone with a wrong clock assigns wrong numbers.
func (w Writer) Stale(v *values.Value) bool {
	other, ok := WriterOf(v)
	switch {
	case !ok || other.Client != w.Client:
		return false
	case other.Since == w.Since:
		return other.Count > w.Count
	}
	return other.Since > w.Since && v.Published > w.Began-ageError
}

// Displaced returns the retained message on topic that was overwritten by an older message of the same client.
// That happens if the older message was delayed. Displaced returns nil if there is no such message.
func Displaced(table *values.Table, topic string) *values.Value {
	later := table.Displaced()[topic]
	if later == nil {
		return nil
	}
	if winner, ok := WriterOf(table.Get(topic)); ok && winner.Stale(later) {
		return later
	}
	return nil
}

// Restoration returns what to publish again to restore the retained message head, which an older message has overwritten.
// A large payload is stored in parts on partTopics, so the list has those parts first, and then head.
// All of them get the returned version. The list is nil while a part is missing.
func Restoration(table *values.Table, head *values.Value, partTopics []string) (list []*values.Value, version uint64) {
	writer, _ := WriterOf(head)
	for _, topic := range partTopics {
		candidates := []*values.Value{table.Get(topic), table.Displaced()[topic]}
		i := slices.IndexFunc(candidates, func(part *values.Value) bool {
			w, ok := WriterOf(part)
			return ok && w.Client == writer.Client && w.Since == writer.Since && w.Count == writer.Count
		})
		if i < 0 {
			return nil, 0
		}
		list = append(list, candidates[i])
	}
	return append(list, head), Shared(table, Following(table, table.Get(head.Topic)), partTopics)
}

// Following returns the lowest version that replaces v, which may be nil.
// Using the lowest one ensures that a later write at another peer still wins.
func Following(table *values.Table, v *values.Value) uint64 {
	if v == nil {
		return table.Floor() + 1
	}
	return v.Version + 1
}

// Shared returns one version for all messages of a large payload that is split into parts.
// The result is at least version, and higher than the current version of each of the topics.
func Shared(table *values.Table, version uint64, topics []string) uint64 {
	for _, topic := range topics {
		version = max(version, Following(table, table.Get(topic)))
	}
	return version
}
