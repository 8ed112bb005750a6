package wire

import (
	"encoding/binary"
	"time"
)

// A hop's span should last from the sending to the arrival, but a MSG frame has no time of sending. It does name the span
// of the peer that sent it. So the ID of that span contains the time at which the peer had the message ready to send:
//
//	bytes 0 to 3   a hash of the clock's name, the peer's ID, the message and the time
//	bytes 4 to 7   the time in microseconds, rounded up, modulo 2^32
//
// The hash makes the ID unique within its trace. It also tells a receiver whether it may compare the time with its own
// clock, because the hash matches only if both clocks have the same name.
// Such an ID is an ordinary span ID to everything else, and the protocol never depends on it.

// MaxStampAge is the greatest age that Stamp.Age can tell. The time in a span ID repeats after 71 minutes.
const MaxStampAge = 30 * time.Minute

// Stamp describes a span in which a peer published or relayed a message.
type Stamp struct {
	Clock  string // Clock names the peer's wall clock. All peers on one machine have the same name.
	Peer   ID
	Origin Origin
	Seq    uint64
}

// Span returns the ID of the span, for a message that was ready to send at the given time.
func (s Stamp) Span(at time.Time) SpanID { return s.span(uint32(roundUp(at).UnixMicro())) }

// roundUp rounds to a microsecond. If a stamp were rounded down, a hop could start before its parent.
func roundUp(t time.Time) time.Time { return t.Add(time.Microsecond - 1).Truncate(time.Microsecond) }

// Age returns how long before now the span with the given ID was stamped. It returns false if Span did not make that ID from
// the same Stamp, or if the clock has gone back since. The caller must know that the age is below MaxStampAge.
func (s Stamp) Age(id SpanID, now time.Time) (age time.Duration, ok bool) {
	micros := binary.BigEndian.Uint32(id[4:])
	rounded := roundUp(now)
	elapsed := int32(uint32(rounded.UnixMicro()) - micros)
	if elapsed < 0 || id != s.span(micros) {
		return 0, false
	}
	return max(0, time.Duration(elapsed)*time.Microsecond-rounded.Sub(now)), true
}

func (s Stamp) span(micros uint32) (id SpanID) {
	h := uint64(fnvOffset)
	for _, text := range [...]string{s.Clock, string(s.Peer), string(s.Origin)} {
		h = fnv(h, text)
	}
	h = mix(mix(h+s.Seq) + uint64(micros))
	binary.BigEndian.PutUint32(id[:4], uint32(h)|1) // A span ID must not be zero.
	binary.BigEndian.PutUint32(id[4:], micros)
	return id
}

const fnvOffset = 14695981039346656037

// fnv adds text to the FNV-1a hash h.
func fnv(h uint64, text string) uint64 {
	for i := range len(text) {
		h = (h ^ uint64(text[i])) * 1099511628211
	}
	return h
}
