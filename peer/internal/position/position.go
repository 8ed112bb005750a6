package position

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"time"

	"hearsay/peer/wire"
)

// Fields are what the text of a position holds. All times are by the wall clock of the peer that wrote it.
type Fields struct {
	Made  time.Time // when the position was written
	Since time.Time // the reader expects what a publisher without a mark has published since then
	Marks []Mark    // at most MaxPublishers; the oldest first if there are GroupSize or more

	Clock      uint64    // a clock of the mesh, by which any peer can place these times; 0 if there is none
	ClockZero  time.Time // when that clock began
	ReportFrom time.Time // the reader is not told of absent messages that were published before
	Complete   time.Time // the reader has read all that was published before, except for late arrivals

	Crowded bool   // Since was moved to make room for marks, so it may lie behind messages that were not read
	Missed  uint64 // messages that the reader has missed, and that no message has shown it yet
	Gap     bool   // the reader has a gap that no message has shown it yet
}

// Mark is how far a reader has read one publisher.
type Mark struct {
	Publisher uint64    // the hash of the publisher's origin
	Seq       uint64    // the number of the last message that was read
	Published time.Time // when that message was published, or later
}

const (
	// MaxMarks is the most marks in a text, with those of the trailer, so that it always fits the head of an HTTP request.
	// Parse refuses a text with more.
	MaxMarks = 512
	// MaxPublishers is how many of the marks may be those of publishers. The caller drops the others.
	MaxPublishers = MaxMarks - maxTrailerMarks

	// maxText is longer than any position. A longer text is refused before it is decoded.
	maxText = 16 << 10
	// form is the first byte of every position.
	form = 1
	// century bounds the distance between two times, so that sums do not overflow whatever a text says.
	century = 100 * 365 * 24 * time.Hour
)

// Forever is the time of a mark that is never dropped.
var Forever = time.Unix(1<<40, 0)

var errDamaged = errors.New("this is no position, or a damaged one")

// Format returns the text of a position.
func Format(f *Fields) string {
	b := make([]byte, 0, 96+12*len(f.Marks))
	b = append(b, form)
	b = binary.AppendVarint(b, f.Since.UnixMilli())
	b = binary.AppendVarint(b, f.Made.UnixMilli())
	b = appendMarks(b, f.Marks)
	b = appendMarks(b, f.trailer())
	b = binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(b))
	return base64.RawURLEncoding.EncodeToString(b)
}

func appendMarks(b []byte, marks []Mark) []byte {
	for _, m := range marks {
		b = binary.BigEndian.AppendUint64(b, m.Publisher)
		b = binary.AppendUvarint(b, m.Seq)
	}
	return b
}

// Parse reads the text of a position. One without a trailer is complete up to Made, and reports every absent message.
func Parse(text string) (Fields, error) {
	body, ok := unwrap(text)
	if !ok {
		return Fields{}, errDamaged
	}
	d := decoder{rest: body}
	var f Fields
	f.Since = time.UnixMilli(d.signed())
	f.Made = time.UnixMilli(d.signed())
	for len(d.rest) > 0 {
		m := Mark{Publisher: d.word(), Seq: d.unsigned(), Published: f.Made}
		if m.Seq == 0 || m.Seq > wire.MaxSeq || len(f.Marks) == MaxMarks {
			return Fields{}, errDamaged
		}
		f.Marks = append(f.Marks, m)
	}
	f.ReportFrom = f.Made.Add(-century)
	f.Complete = f.Made
	if d.short || !f.readTrailer() {
		return Fields{}, errDamaged
	}
	return f, nil
}

// unwrap returns the bytes between the form and the checksum, and whether both are right.
func unwrap(text string) ([]byte, bool) {
	if len(text) > maxText {
		return nil, false
	}
	b, err := base64.RawURLEncoding.DecodeString(text)
	end := len(b) - crc32.Size
	if err != nil || end < 1 || b[0] != form {
		return nil, false
	}
	return b[1:end], crc32.ChecksumIEEE(b[:end]) == binary.BigEndian.Uint32(b[end:])
}

// decoder takes numbers from the front of some bytes. Once they end too soon, it returns zeros.
type decoder struct {
	rest  []byte // what is left to read
	short bool   // a number was cut short or too long
}

func (d *decoder) word() uint64 {
	if len(d.rest) < 8 {
		d.skip(0)
		return 0
	}
	value := binary.BigEndian.Uint64(d.rest)
	d.skip(8)
	return value
}

func (d *decoder) unsigned() uint64 {
	value, n := binary.Uvarint(d.rest)
	d.skip(n)
	return value
}

func (d *decoder) signed() int64 {
	value, n := binary.Varint(d.rest)
	d.skip(n)
	return value
}

func (d *decoder) skip(n int) {
	if n <= 0 {
		d.short = true
		n = len(d.rest)
	}
	d.rest = d.rest[n:]
}
