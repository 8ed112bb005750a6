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

	clock uint64    // a clock of the mesh, by which any peer can place these times; 0 if there is none
	zero  time.Time // when that began
	start time.Time // the reader is not told of absent messages that were published before

	crowded  bool      // since was moved to make room, so it may lie behind messages that were not read
	complete time.Time // the reader has read all that was published before, but for late arrivals

	missed uint64 // messages that the reader missed, and that no message has shown it yet
	gaps   int    // likewise

	resumed   bool        // a reader goes on from it, and its times are still those of the earlier peer
	resumedAt time.Time   // by the clock of the later peer
	caughtUp  bool        // the next Stamp moves complete
	taken     *Checkpoint // the last one

	jumped time.Duration // by how much since and start have followed the jumps of the clock
}

// readMark is how far a reader has read one publisher, and when that was published, or later.
type readMark struct {
	publisher uint64 // see Publisher
	seq       uint64
	published time.Time
}

const (
	// maxReadMarks is the most marks in a position's text, so that it always fits the head of an HTTP request.
	maxReadMarks = 512
	// maxPublishers is how many of them are publishers. At the limit a position drops the one that has been silent for the
	// longest time, and takes all that was published until then for read. Where that may be wrong, the reader is told of a gap.
	maxPublishers = maxReadMarks - maxTrailerMarks
	// All is the mark of a publisher of which a reader wants nothing: itself.
	All = wire.MaxSeq
	// slack allows for clocks that differ.
	slack = 2 * time.Second
)

// forever is the time of a mark that is never dropped.
var forever = time.Unix(1<<40, 0)

// Publisher is an origin's short name in positions. Two origins have the same by chance only, one time in 2^64.
func Publisher(o wire.Origin) uint64 {
	sum := sha256.Sum256([]byte(o))
	return binary.BigEndian.Uint64(sum[:])
}

// NewPosition is that of a reader who has read nothing, and is owed what was published since then. Messages are kept for
// the given time.
func NewPosition(since time.Time, kept time.Duration) Position {
	return Position{since: since, start: since, complete: since, kept: kept}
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
	p.marks[p.find(o)].raise(All, forever)
}

// Read moves the position behind a message.
func (p *Position) Read(o wire.Origin, seq uint64, published time.Time) {
	if seq == 0 {
		return
	}
	p.marks[p.find(o)].raise(seq, published)
	p.complete = published
	p.caughtUp = false
	if published.After(p.newest) {
		p.newest = published
	}
}

func (m *readMark) raise(seq uint64, published time.Time) {
	if seq >= m.seq {
		m.seq = seq
		m.published = published
	}
}

// find returns the index of a publisher's mark, which it makes if there is none.
func (p *Position) find(o wire.Origin) int {
	if i, ok := p.index[o]; ok {
		return i
	}
	i := p.findPublisher(Publisher(o))
	if p.index == nil {
		p.index = map[wire.Origin]int{}
	}
	p.index[o] = i
	return i
}

// findPublisher is find for a publisher's short name.
func (p *Position) findPublisher(publisher uint64) int {
	if i := slices.IndexFunc(p.marks, func(m readMark) bool { return m.publisher == publisher }); i >= 0 {
		return i
	}
	p.trim(maxPublishers - 1)
	p.marks = append(p.marks, readMark{publisher: publisher})
	return len(p.marks) - 1
}

// trim drops the publishers that have been silent for the longest time, until so many are left.
func (p *Position) trim(most int) {
	extra := len(p.marks) - most
	if extra <= 0 {
		return
	}
	p.sort()
	if p.moveSince(p.marks[extra-1].published.Add(slack)) {
		p.crowded = true
	}
	p.marks = slices.Delete(p.marks, 0, extra)
	clear(p.index)
}

// sort puts the oldest mark first.
func (p *Position) sort() {
	byAge := func(a, b readMark) int { return a.published.Compare(b.published) }
	if !slices.IsSortedFunc(p.marks, byAge) {
		slices.SortStableFunc(p.marks, byAge)
		clear(p.index)
	}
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

// moveSince takes what was published before a time for read. It reports whether that is news.
func (p *Position) moveSince(since time.Time) bool {
	later := since.After(p.since)
	if later {
		p.since = since
	}
	return later
}

// expire forgets publishers of which nothing was kept any more when the newest message was published. Otherwise a position
// would grow with each short run of a program, for ever.
func (p *Position) expire() {
	for len(p.marks) > 0 {
		i := p.oldest()
		if p.newest.Sub(p.marks[i].published) <= 2*p.kept {
			return
		}
		// Far beyond the mark, so that it stays behind however the peers' clocks drift. All in between has expired.
		if p.moveSince(p.marks[i].published.Add(max(slack, p.kept/2))) {
			p.crowded = false
		}
		p.marks = slices.Delete(p.marks, i, i+1)
		clear(p.index)
	}
}

// positionForm is the first byte of a position's text, before it is encoded.
const positionForm = 1

var errPosition = errors.New("this is no position, or a damaged one")

// String is the position's text: opaque, and safe in a URL and an HTTP header.
func (p *Position) String() string {
	p.expire()
	p.trim(maxPublishers)
	if len(p.marks) >= groupSize {
		p.sort()
	}
	b := make([]byte, 0, 96+12*len(p.marks))
	b = append(b, positionForm)
	b = binary.AppendVarint(b, p.since.UnixMilli())
	b = binary.AppendVarint(b, p.Made.UnixMilli())
	b = appendMarks(b, p.marks)
	b = appendMarks(b, p.trailer())
	b = binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(b))
	return base64.RawURLEncoding.EncodeToString(b)
}

func appendMarks(b []byte, marks []readMark) []byte {
	for _, m := range marks {
		b = binary.BigEndian.AppendUint64(b, m.publisher)
		b = binary.AppendUvarint(b, m.seq)
	}
	return b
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
	p.start = p.Made.Add(-century)
	p.complete = p.Made
	if !p.readTrailer() {
		return Position{}, errPosition
	}
	return p, nil
}
