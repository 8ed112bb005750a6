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

// Last is the Writer.Count of a will, which orders the will after all other writes of its connection.
const Last = math.MaxUint32

// ageError is an upper bound on how much two peers can disagree about an age.
const ageError = time.Second

// Writer orders a retained write among the writes of the same client. Its times use the clock of the table of values.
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

// OfSite returns the Writer for a value that another site wrote at the given version. Began is set to ten years ago, so that
// only the versions order two such writes, and clocks play no part.
func OfSite(site string, version uint64) Writer {
	return Writer{Client: Hash("site " + site), Since: version, Began: -10 * 365 * 24 * time.Hour}
}

// Blank is a placeholder with the same length as every result of Header.
var Blank = Writer{}.Header(0, 0)

// Header returns the value of values.WriterHeader for a write made now. The header includes the low bits of the version.
// That makes it invalid in a copy that a program publishes later, for example from a backup.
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

// Stale reports whether v is a later write by the same client, which makes w stale. v may be nil. Both the connection
// numbers and the ages must show that v is later, because a peer that starts alone with a wrong clock assigns wrong numbers.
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

// Displaced returns the write that should be the value of topic, but was replaced by an earlier write of the same client. It
// returns nil if there is none.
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

// Restoration returns the values to set again to restore a displaced write: the parts of its payload, and then its head. It
// also returns the version that they all get. The list is nil while a part is missing.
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

// Following returns the lowest version that replaces v, so that any later write elsewhere still wins. v may be nil.
func Following(table *values.Table, v *values.Value) uint64 {
	if v == nil {
		return table.Floor() + 1
	}
	return v.Version + 1
}

// Shared returns the common version for the head and the parts of a split payload. The result is at least version, and
// higher than the current version of each of the topics.
func Shared(table *values.Table, version uint64, topics []string) uint64 {
	for _, topic := range topics {
		version = max(version, Following(table, table.Get(topic)))
	}
	return version
}
