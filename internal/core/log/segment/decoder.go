package segment

import (
	"encoding/binary"
	"encoding/hex"
	"time"

	"hearsay/internal/core/wire"
)

// maxInterned is the number of publishers that a decoder caches, to avoid allocations for each record. A full cache is cleared.
const maxInterned = 1 << 14

// decoder turns encoded messages into Records.
type decoder struct {
	publishers map[string]*savedPublisher // keyed by savedPublisher.bytes
	last       *savedPublisher
}

type savedPublisher struct {
	bytes  string // the encoded origin and name
	origin wire.Origin
	name   string
}

// message decodes e into r, using published as the record's time. It returns false if the record is invalid. It ignores fields
// that a later release has added.
func (d *decoder) message(e encoded, published time.Time, r *Record) bool {
	f := e.fields()
	if len(f) <= originSize {
		return false
	}
	_, rest, ok := cutField(f[originSize:])
	if !ok {
		return false
	}
	p := d.publisher(f[:len(f)-len(rest)])
	seq, n := binary.Uvarint(rest)
	if p == nil || n <= 0 || seq == 0 || seq > wire.MaxSeq {
		return false
	}
	interval, m := binary.Varint(rest[n:])
	if m <= 0 {
		return false
	}
	context, rest, _ := cutField(rest[n+m:])
	key, rest, ok := cutField(rest)
	if !ok || len(e.body()) > wire.MaxBody {
		return false
	}
	*r = Record{Origin: p.origin, Name: p.name, Seq: seq, Published: published, Key: string(key), Body: e.body()}
	r.Before = published.Add(-bounded(time.Duration(interval)))
	r.Context = parseContext(context)
	readCustody(rest, r)
	return true
}

// note decodes e as a note, using at as the record's time.
func (e encoded) note(at time.Time) Record {
	r := Record{Note: true, Published: at, Body: e.body()}
	readCustody(e.fields(), &r)
	return r
}

// ReadContext reads what AppendContext wrote at the start of b.
func ReadContext(b []byte) wire.Context {
	field, _, _ := cutField(b)
	return parseContext(field)
}

// parseContext decodes a trace context field. It returns the zero value if the field has the wrong length.
func parseContext(field []byte) wire.Context {
	if len(field) != contextSize {
		return wire.Context{}
	}
	return wire.Context{Trace: wire.TraceID(field), Span: wire.SpanID(field[16:]), Sampled: field[24] == 1}
}

// cutField splits a length-prefixed field, as written by appendField, from the start of b.
func cutField(b []byte) (field, rest []byte, ok bool) {
	if len(b) == 0 || len(b) <= int(b[0]) {
		return nil, nil, false
	}
	end := 1 + int(b[0])
	return b[1:end], b[end:], true
}

// publisher decodes an origin and a name. It returns nil if the name is not valid.
func (d *decoder) publisher(b []byte) *savedPublisher {
	if d.last != nil && d.last.bytes == string(b) {
		return d.last
	}
	p := d.publishers[string(b)]
	if p == nil {
		id := wire.ID(hex.EncodeToString(b[:wire.IDLen/2]))
		epoch := binary.BigEndian.Uint64(b[wire.IDLen/2:])
		p = &savedPublisher{bytes: string(b), origin: wire.NewOrigin(id, epoch), name: string(b[originSize+1:])}
		if wire.CheckName(p.name) != nil {
			return nil
		}
		if d.publishers == nil || len(d.publishers) == maxInterned {
			d.publishers = map[string]*savedPublisher{}
		}
		d.publishers[p.bytes] = p
	}
	d.last = p
	return p
}
