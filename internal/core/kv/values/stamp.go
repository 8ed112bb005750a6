package values

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"hash/fnv"

	"hearsay/internal/core/planted"
	"hearsay/internal/core/wire"
)

// Stamp orders the values of a topic: by version, and then by the ID of the message that set them.
type Stamp struct {
	Version uint64
	Origin  wire.Origin
	Seq     uint64
	Expired bool // the value's time to live has ended; an expired stamp beats the same stamp without Expired
}

// StampOf returns the stamp of a kept message. For a republished copy, it returns the stamp of the original.
func StampOf(h *wire.Head, origin wire.Origin, seq uint64) Stamp {
	if h.Of.Seq > 0 {
		return Stamp{Version: h.Version, Origin: h.Of.Origin, Seq: h.Of.Seq}
	}
	return Stamp{Version: h.Version, Origin: origin, Seq: seq}
}

// Beats reports whether s wins against another stamp of its topic.
func (s Stamp) Beats(other Stamp) bool {
	if planted.On(planted.LastArrivalWins) {
		return s != other
	}
	if s.SameMessage(other) {
		return s.Expired && !other.Expired
	}
	return cmp.Or(cmp.Compare(s.Version, other.Version), cmp.Compare(s.Origin, other.Origin), cmp.Compare(s.Seq, other.Seq)) > 0
}

// SameMessage reports whether two stamps belong to the same message.
func (s Stamp) SameMessage(other Stamp) bool {
	return s.Seq == other.Seq && s.Version == other.Version && s.Origin == other.Origin
}

// String returns a text that sorts bytewise in the same order as the stamps. Programs store it, so the format must never
// change.
func (s Stamp) String() string {
	text := fmt.Sprintf("%016x-%s-%016x", s.Version, s.Origin, s.Seq)
	if s.Expired {
		text += "-x"
	}
	return text
}

// hash returns the value's contribution to a digest. Neighbors compare digests, so the function must never change.
func (s Stamp) hash() uint64 {
	h := fnv.New64a()
	_, _ = h.Write([]byte(s.Origin)) // writing to a hash never fails
	_, _ = h.Write(binary.BigEndian.AppendUint64(make([]byte, 0, 8), s.Seq))
	sum := h.Sum64() * 0x9e3779b97f4a7c15
	if s.Expired {
		sum *= 0xbf58476d1ce4e5b9
	}
	return sum ^ sum>>29
}
