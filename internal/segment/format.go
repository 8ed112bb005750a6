package segment

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"time"

	"hearsay/peer/wire"
)

// A segment is a file of records, which README.md describes:
//
//	record = salt(8) crc32c(4) length(4) | kind(1) time(8) fields-length(2) fields body
//
// Each record stands alone, so damage costs only the records that it touches. A reader finds the next one by the salt. That
// is random for each file, so a body that contains records is not taken for one.
const (
	// formatVersion is in the name of each segment, where no flipped bit in the file can change it.
	formatVersion = 1

	saltSize  = 8
	crcAt     = 8
	lengthAt  = 12
	kindAt    = 16 // the length counts from here
	timeAt    = 17
	fieldsLen = 25
	fieldsAt  = 27

	// maxRecord is room for a note of 1 MiB. A longer length is damage.
	maxRecord = 1<<20 + 1<<10

	kindHeader  = 'H'
	kindMessage = 'M'
	kindNote    = 'N'

	originSize  = wire.IDLen/2 + 8
	contextSize = len(wire.TraceID{}) + len(wire.SpanID{}) + 1

	// MaxContext is the most that AppendContext appends.
	MaxContext = 1 + contextSize
)

// Overhead is what a record counts toward the limit of bytes beside its body. The log counts as much for each message.
const Overhead = 64

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// segmentID is what the name of a segment says.
type segmentID struct {
	number  uint64
	salt    [saltSize]byte
	version int
}

func (id segmentID) name() string {
	return fmt.Sprintf("%08d-%x.v%d.seg", id.number, id.salt, id.version)
}

// parseSegmentName reports false for a file that is no segment.
func parseSegmentName(name string) (segmentID, bool) {
	var id segmentID
	var salt []byte
	if _, err := fmt.Sscanf(name, "%18d-%16x.v%d.seg", &id.number, &salt, &id.version); err != nil {
		return segmentID{}, false
	}
	copy(id.salt[:], salt)
	return id, id.name() == name
}

// AppendRecord appends a record in the form that [Saver.Add] takes. It leaves the salt and the checksum to the saver, which
// knows the segment and does not hold up the event loop.
func AppendRecord(b []byte, r *Record) []byte { return new(Encoder).Append(b, r) }

// Encoder is AppendRecord for a stream, in which most records have the origin of the one before. The zero value is ready.
type Encoder struct {
	origin wire.Origin
	bytes  [originSize]byte // of origin
}

// Append appends a record.
func (e *Encoder) Append(b []byte, r *Record) []byte {
	start := len(b)
	if r.Note {
		return endRecord(appendCustody(beginRecord(b, kindNote, r.Published), r), start, r.Body)
	}
	b = beginRecord(b, kindMessage, r.Published)
	if r.Origin != e.origin {
		e.origin = r.Origin
		appendOrigin(e.bytes[:0], r.Origin)
	}
	b = append(b, e.bytes[:]...)
	b = appendField(b, r.Name)
	b = binary.AppendUvarint(b, r.Seq)
	b = binary.AppendVarint(b, int64(bounded(r.Published.Sub(r.Before))))
	b = AppendContext(b, &r.Context)
	b = appendField(b, r.Key)
	return endRecord(appendCustody(b, r), start, r.Body)
}

// These flags begin the last fields of a record, which most records do without.
const (
	flagLocal    = 1 << iota // Record.Local
	flagLate                 // Record.Late; Record.Held follows
	flagUnshared             // the time from Record.Unshared to the record's own time follows
)

// appendCustody appends the fields that say who has had a message, and when.
func appendCustody(b []byte, r *Record) []byte {
	var flags byte
	if r.Local {
		flags |= flagLocal
	}
	if r.Late {
		flags |= flagLate
	}
	if !r.Unshared.IsZero() {
		flags |= flagUnshared
	}
	if flags == 0 {
		return b
	}
	b = append(b, flags)
	if flags&flagLate != 0 {
		b = binary.AppendVarint(b, int64(r.Held))
	}
	if flags&flagUnshared != 0 {
		b = binary.AppendVarint(b, int64(bounded(r.Published.Sub(r.Unshared))))
	}
	return b
}

// readCustody reads what appendCustody wrote, if anything, into a record that has its time.
func readCustody(b []byte, r *Record) {
	if len(b) == 0 {
		return
	}
	flags := b[0]
	b = b[1:]
	r.Local = flags&flagLocal != 0
	r.Late = flags&flagLate != 0
	if r.Late {
		held, n := binary.Varint(b)
		r.Held = max(bounded(time.Duration(held)), 0)
		b = b[max(n, 0):]
	}
	if flags&flagUnshared != 0 {
		since, _ := binary.Varint(b)
		r.Unshared = r.Published.Add(-bounded(time.Duration(since)))
	}
}

func beginRecord(b []byte, kind byte, at time.Time) []byte {
	var head [fieldsAt]byte
	head[kindAt] = kind
	binary.LittleEndian.PutUint64(head[timeAt:], uint64(at.UnixNano()))
	return append(b, head[:]...)
}

// endRecord completes the record that begins at start, and whose fields end b.
func endRecord(b []byte, start int, body []byte) []byte {
	binary.LittleEndian.PutUint16(b[start+fieldsLen:], uint16(len(b)-start-fieldsAt))
	b = append(b, body...)
	binary.LittleEndian.PutUint32(b[start+lengthAt:], uint32(len(b)-start-kindAt))
	return b
}

func appendField(b []byte, s string) []byte { return append(append(b, byte(len(s))), s...) }

func appendOrigin(b []byte, o wire.Origin) []byte {
	const half = wire.IDLen / 2
	b = binary.BigEndian.AppendUint64(b, hexNumber(o[:half]))
	b = binary.BigEndian.AppendUint64(b, hexNumber(o[half:wire.IDLen]))
	return binary.BigEndian.AppendUint64(b, hexNumber(o[wire.IDLen+1:]))
}

// hexNumber reads lower-case digits that wire has checked. It may run three times for each message, and strconv is much slower.
func hexNumber(digits wire.Origin) (n uint64) {
	for i := range len(digits) {
		c := digits[i]
		n = n<<4 | uint64(c&15+9*(c>>6))
	}
	return n
}

// AppendContext appends a trace context as a counted field, which is empty if there is none.
func AppendContext(b []byte, c *wire.Context) []byte {
	if !c.Valid() {
		return append(b, 0)
	}
	b = append(b, byte(contextSize))
	b = append(b, c.Trace[:]...)
	b = append(b, c.Span[:]...)
	if c.Sampled {
		return append(b, 1)
	}
	return append(b, 0)
}

// header is the first record of a segment.
type header struct {
	opened time.Time
	run    uint64        // the same in all segments of one run of a peer
	step   time.Duration // how far the wall clock has been set forward during that run; it is added to all times of the run
	damage string        // the fingerprints of the damage that the run found, four bytes each
	before int64         // how many bytes of the segment before this one are known to be on the disk
	hold   hold          // what the start of that run has done to the dates of earlier messages
}

func appendHeader(b []byte, h header) []byte {
	start := len(b)
	b = beginRecord(b, kindHeader, h.opened)
	b = binary.LittleEndian.AppendUint64(b, h.run)
	b = binary.LittleEndian.AppendUint64(b, uint64(h.step))
	b = appendField(b, h.damage)
	b = binary.AppendUvarint(b, uint64(h.before))
	if h.hold.from != 0 {
		b = binary.AppendVarint(b, h.hold.from)
		b = binary.AppendVarint(b, int64(h.hold.by))
	}
	return endRecord(b, start, nil)
}

// encoded is one whole record.
type encoded []byte

// firstRecord is the record with which b begins. The caller knows that it is whole.
func firstRecord(b []byte) encoded {
	return b[:kindAt+binary.LittleEndian.Uint32(b[lengthAt:])]
}

func (e encoded) kind() byte      { return e[kindAt] }
func (e encoded) bodyAt() int     { return fieldsAt + int(binary.LittleEndian.Uint16(e[fieldsLen:])) }
func (e encoded) fields() []byte  { return e[fieldsAt:e.bodyAt()] }
func (e encoded) body() []byte    { return e[e.bodyAt():len(e):len(e)] }
func (e encoded) nanos() int64    { return int64(binary.LittleEndian.Uint64(e[timeAt:])) }
func (e encoded) time() time.Time { return time.Unix(0, e.nanos()) }

// weight is what a record counts toward the limit of bytes. A message counts a little less than in the log, whatever its name
// and key, so the disk keeps all that the log does.
func (e encoded) weight() int64 { return int64(len(e) - e.bodyAt() + Overhead) }

func (e encoded) checksum() uint32 { return crc32.Checksum(e[lengthAt:], castagnoli) }

// seal moves the record's time, and sets its checksum.
func (e encoded) seal(shift time.Duration) {
	binary.LittleEndian.PutUint64(e[timeAt:], uint64(e.nanos()+int64(shift)))
	binary.LittleEndian.PutUint32(e[crcAt:], e.checksum())
}

// header reads a record of that kind. It reports false for another.
func (e encoded) header() (header, bool) {
	f := e.fields()
	if e.kind() != kindHeader || len(f) < 16 {
		return header{}, false
	}
	step := time.Duration(binary.LittleEndian.Uint64(f[8:]))
	damage, rest, _ := cutField(f[16:])
	before, n := binary.Uvarint(rest) // this and the next fields are 0 if they are absent
	rest = rest[max(n, 0):]
	from, n := binary.Varint(rest)
	by, _ := binary.Varint(rest[max(n, 0):])
	return header{
		opened: e.time(), run: binary.LittleEndian.Uint64(f), step: max(bounded(step), 0), damage: string(damage),
		before: int64(min(before, 2*maxSegment)), hold: hold{from: from, by: max(bounded(time.Duration(by)), 0)},
	}, true
}
