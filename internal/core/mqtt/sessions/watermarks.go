package sessions

import (
	"cmp"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"maps"
	"slices"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/wire"
)

// maxWatermarks limits the publishers that a Watermarks lists, so that it encodes to about 1 KiB.
// Beyond the limit, the publisher with the lowest version is dropped, and floor rises to that version.
// All values up to that version then count as part of the set, whoever published them.
const maxWatermarks = 128

// Watermarks is a compact set of retained messages, such as those that a client has received.
// It stores one sequence number for each publisher, and contains that publisher's messages up to the number. The zero value is empty.
//
// A log position cannot serve this purpose.
// Retained QoS 0 messages are not in the log, and a peer that lags may deliver retained messages that are older than the position.
type Watermarks struct {
	floor       uint64 // the set contains every publisher's values up to this version
	byPublisher map[uint32]watermark
}

type watermark struct {
	seq     uint64
	version uint64 // the highest version of the publisher's values; not stored, because only Add needs it
}

// publisherOf returns a publisher's key. Keys are stored, so the function must never change.
func publisherOf(origin wire.Origin) uint32 { return crc32.ChecksumIEEE([]byte(origin)) }

// Covers reports whether a value is in the set.
func (w *Watermarks) Covers(s values.Stamp) bool {
	return s.Version <= w.floor || s.Seq <= w.byPublisher[publisherOf(s.Origin)].seq
}

// Add adds a value, and all earlier values of the same publisher.
func (w *Watermarks) Add(s values.Stamp) {
	if w.Covers(s) {
		return
	}
	if w.byPublisher == nil {
		w.byPublisher = map[uint32]watermark{}
	}
	publisher := publisherOf(s.Origin)
	w.byPublisher[publisher] = watermark{seq: s.Seq, version: max(s.Version, w.byPublisher[publisher].version)}
	if len(w.byPublisher) > maxWatermarks {
		w.dropOldest()
	}
}

func (w *Watermarks) dropOldest() {
	byVersion := func(a, b watermark) int { return cmp.Compare(a.version, b.version) }
	w.floor = slices.MinFunc(slices.Collect(maps.Values(w.byPublisher)), byVersion).version
	maps.DeleteFunc(w.byPublisher, func(_ uint32, m watermark) bool { return m.version <= w.floor })
}

// Clone returns a copy.
func (w *Watermarks) Clone() *Watermarks {
	return &Watermarks{floor: w.floor, byPublisher: maps.Clone(w.byPublisher)}
}

// Intersect returns a set that contains only values that are in both a and b. A nil argument is an empty set.
func Intersect(a, b *Watermarks) *Watermarks {
	if a == nil || b == nil {
		return new(Watermarks)
	}
	both := &Watermarks{floor: min(a.floor, b.floor), byPublisher: map[uint32]watermark{}}
	for publisher, m := range a.byPublisher {
		if other, listed := b.byPublisher[publisher]; listed {
			both.byPublisher[publisher] = watermark{seq: min(m.seq, other.seq)}
		}
	}
	return both
}

// MarshalText encodes the set as varints in base64: the floor, and then each publisher with its sequence number. The text is
// stored, so the format must never change.
func (w *Watermarks) MarshalText() ([]byte, error) {
	b := binary.AppendUvarint(nil, w.floor)
	for _, publisher := range slices.Sorted(maps.Keys(w.byPublisher)) {
		b = binary.AppendUvarint(b, uint64(publisher))
		b = binary.AppendUvarint(b, w.byPublisher[publisher].seq)
	}
	return base64.RawURLEncoding.AppendEncode(nil, b), nil
}

var errWatermarks = errors.New("its watermarks are damaged")

// UnmarshalText reads the result of MarshalText.
func (w *Watermarks) UnmarshalText(text []byte) error {
	b, err := base64.RawURLEncoding.AppendDecode(nil, text)
	if err != nil {
		return errWatermarks
	}
	var numbers []uint64
	for len(b) > 0 {
		number, size := binary.Uvarint(b)
		if size <= 0 {
			return errWatermarks
		}
		numbers = append(numbers, number)
		b = b[size:]
	}
	if len(numbers)%2 == 0 {
		return errWatermarks
	}
	w.floor = numbers[0]
	w.byPublisher = map[uint32]watermark{}
	for pair := range slices.Chunk(numbers[1:], 2) {
		w.byPublisher[uint32(pair[0])] = watermark{seq: pair[1]}
	}
	return nil
}
