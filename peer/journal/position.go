package journal

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"slices"
	"time"

	"hearsay/peer/wire"
)

// Position is how far a reader has read: of each publisher the number of the last message. With it a reader goes on at any
// peer. New ones come from [NewPosition] and [ParsePosition].
type Position struct {
	Made time.Time // when it was last written, or read from its text

	kept   time.Duration // how long messages are
	newest time.Time     // when the newest message was published that was read
	since  time.Time     // of a publisher without a mark, the reader is owed what was published since then
	marks  []readMark
	index  map[wire.Origin]int
}

// readMark is how far a reader has read one publisher, and when that was published, or later.
type readMark struct {
	publisher uint64 // see Publisher
	seq       uint64
	published time.Time
}

const (
	// maxReadMarks is the most publishers in a position, so that it always fits the head of an HTTP request. At the limit
	// it forgets the one that has been silent for the longest time. Should an old message of that one come late, a reader
	// that goes on from the position does not get it.
	maxReadMarks = 512
	// All is the mark of a publisher of which a reader wants nothing: itself.
	All = wire.MaxSeq
	// slack allows for clocks that differ.
	slack = 2 * time.Second
)

// Publisher is an origin's short name in positions. Two origins have the same by chance only, one time in 2^64.
func Publisher(o wire.Origin) uint64 {
	sum := sha256.Sum256([]byte(o))
	return binary.BigEndian.Uint64(sum[:])
}

// NewPosition is that of a reader who has read nothing, and is owed what was published since then. Messages are kept for
// the given time.
func NewPosition(since time.Time, kept time.Duration) Position {
	return Position{since: since, kept: kept}
}

// Has reports whether something of an origin was read.
func (p *Position) Has(o wire.Origin) bool {
	publisher := Publisher(o)
	return slices.ContainsFunc(p.marks, func(m readMark) bool { return m.publisher == publisher })
}

// IsNew reports whether nothing was read.
func (p *Position) IsNew() bool { return len(p.marks) == 0 }

// Pass moves the position behind everything that an origin ever says. It stays there for as long as the reader lives.
func (p *Position) Pass(o wire.Origin) {
	m := &p.marks[p.find(o)]
	m.seq, m.published = All, time.Unix(1<<40, 0)
}

// Read moves the position behind a message.
func (p *Position) Read(o wire.Origin, seq uint64, published time.Time) {
	m := &p.marks[p.find(o)]
	m.seq, m.published = max(m.seq, seq), published
	if published.After(p.newest) {
		p.newest = published
	}
}

// Advance moves the position behind a message that a Reader has returned.
func (p *Position) Advance(m *Message) { p.Read(m.Origin, m.Seq, m.Published) }

// Apply brings the position up to date with its reader. Nil changes nothing.
func (p *Position) Apply(*Checkpoint) {}

// Stamp notes the time, by the clock of the reader's peer, before the position is written.
func (p *Position) Stamp(now time.Time) { p.Made = now }

// find returns the index of a publisher's mark, which it makes if there is none.
func (p *Position) find(o wire.Origin) int {
	if i, ok := p.index[o]; ok {
		return i
	}
	publisher := Publisher(o)
	i := slices.IndexFunc(p.marks, func(m readMark) bool { return m.publisher == publisher })
	if i < 0 {
		if len(p.marks) == maxReadMarks {
			p.forget(p.oldest())
		}
		i = len(p.marks)
		p.marks = append(p.marks, readMark{publisher: publisher})
	}
	if p.index == nil {
		p.index = map[wire.Origin]int{}
	}
	p.index[o] = i
	return i
}

// oldest is the index of the publisher that has been silent for the longest time.
func (p *Position) oldest() (oldest int) {
	for i := range p.marks {
		if p.marks[i].published.Before(p.marks[oldest].published) {
			oldest = i
		}
	}
	return oldest
}

// forget removes a mark. What its publisher has said is not owed again.
func (p *Position) forget(i int) {
	if since := p.marks[i].published.Add(slack); since.After(p.since) {
		p.since = since
	}
	p.marks = slices.Delete(p.marks, i, i+1)
	clear(p.index)
}

// expire forgets publishers of which nothing was kept any more when the newest message was published. Otherwise a position
// would grow with each short run of a program, for ever.
func (p *Position) expire() {
	for len(p.marks) > 0 {
		i := p.oldest()
		if p.newest.Sub(p.marks[i].published) <= 2*p.kept {
			return
		}
		p.forget(i)
	}
}

// positionForm is the first byte of a position's text, before it is encoded.
const positionForm = 1

var errPosition = errors.New("this is no position, or a damaged one")

// String is the position's text: opaque, and safe in a URL and an HTTP header.
func (p *Position) String() string {
	p.expire()
	b := make([]byte, 0, 32+12*len(p.marks))
	b = append(b, positionForm)
	b = binary.AppendVarint(b, p.since.UnixMilli())
	b = binary.AppendVarint(b, p.Made.UnixMilli())
	for _, m := range p.marks {
		if m.seq > 0 {
			b = binary.BigEndian.AppendUint64(b, m.publisher)
			b = binary.AppendUvarint(b, m.seq)
		}
	}
	b = binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(b))
	return base64.RawURLEncoding.EncodeToString(b)
}

// ParsePosition reads a position's text.
func ParsePosition(text string) (p Position, err error) {
	if len(text) > 16<<10 {
		return p, errPosition
	}
	b, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || len(b) < 5 || b[0] != positionForm || crc32.ChecksumIEEE(b[:len(b)-4]) != binary.BigEndian.Uint32(b[len(b)-4:]) {
		return p, errPosition
	}
	b = b[1 : len(b)-4]
	for _, to := range []*time.Time{&p.since, &p.Made} {
		ms, n := binary.Varint(b)
		if n <= 0 {
			return p, errPosition
		}
		*to, b = time.UnixMilli(ms), b[n:]
	}
	for len(b) > 0 {
		if len(b) < 9 || len(p.marks) == maxReadMarks {
			return p, errPosition
		}
		seq, n := binary.Uvarint(b[8:])
		if n <= 0 || seq == 0 || seq > wire.MaxSeq {
			return p, errPosition
		}
		p.marks = append(p.marks, readMark{binary.BigEndian.Uint64(b), seq, p.Made})
		b = b[8+n:]
	}
	return p, nil
}
