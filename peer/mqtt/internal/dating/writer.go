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

	"hearsay/peer/internal/values"
)

// Last is the Count of a will.
const Last = math.MaxUint32

// ageError is more than two peers can be wrong about an age.
const ageError = time.Second

// Writer is a write's place among those of its client. Its times are the table's.
type Writer struct {
	Client uint64        // see Hash
	Since  uint64        // the number of the connection
	Count  uint32        // of the write within that
	Began  time.Duration // when the connection did
}

// Hash stands for a text in a header. It is stored, so it must never change.
func Hash(text string) uint64 {
	sum := sha256.Sum256([]byte(text))
	return binary.BigEndian.Uint64(sum[:]) >> 16
}

// OfSite is the Writer of a value that another site has written at some version. Its connection began ten years ago, so only the
// versions decide between two such writes, and no clock does.
func OfSite(site string, version uint64) Writer {
	return Writer{Client: Hash("site " + site), Since: version, Began: -10 * 365 * 24 * time.Hour}
}

// Blank takes as much room as any result of Header.
var Blank = Writer{}.Header(0, 0)

// Header is the value of values.WriterHeader for a write that is made now. It repeats the end of the version, so it does not count
// in a copy that a program sets, as from a backup.
func (w Writer) Header(now time.Duration, version uint64) string {
	age := uint32(max(now-w.Began+time.Second-1, 0) / time.Second)
	return fmt.Sprintf("%012x:%016x:%08x %08x:%08x", w.Client, w.Since, w.Count, age, uint32(version))
}

// WriterOf returns that of a value, which may be nil, and whether it has one.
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

// Stale reports whether a value, which may be nil, is a later write of the same client. Numbers and ages must agree on that: a peer
// that starts alone with a wrong clock gives wrong numbers.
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

// Displaced returns the write that should be a topic's value in the place of an earlier one of its client, or nil.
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

// Restoration returns the parts of a displaced write and then its head, with the one version at which they are set again. It
// returns none while a part is missing.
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

// Following is the version that beats a value, which may be nil, and loses to any that is set later elsewhere.
func Following(table *values.Table, v *values.Value) uint64 {
	if v == nil {
		return table.Floor() + 1
	}
	return v.Version + 1
}

// Shared is the one version for the head and the parts of a payload: no less than the head's own, and above each part's.
func Shared(table *values.Table, version uint64, topics []string) uint64 {
	for _, topic := range topics {
		version = max(version, Following(table, table.Get(topic)))
	}
	return version
}
