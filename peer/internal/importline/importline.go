// Package importline reads the lines of an import: JSON objects, as `peer get --json` and `peer listen --json` print them.
//
// It has a scanner of its own for two reasons. encoding/json takes several times as long as publishing the message does. And
// it turns text that is not UTF-8 into U+FFFD without an error, which would import a damaged value.
package importline

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"hearsay/peer/internal/parts"
	"hearsay/peer/internal/sessions"
	"hearsay/peer/internal/ttl"
	"hearsay/peer/node"
	"hearsay/peer/wire"
)

// MaxBytes bounds a line. The longest message, with every byte escaped and also in base64, has two thirds of it.
const MaxBytes = 768 << 10

// ErrTooLong is for a line of more than MaxBytes.
var ErrTooLong = fmt.Errorf("it is longer than %d bytes; put one message on each line", MaxBytes)

// Trim returns a line without white space around it, and without a byte order mark: files that were joined have one in the
// middle. A line of which nothing is left is no message.
func Trim(line []byte) []byte {
	return bytes.TrimSpace(bytes.TrimPrefix(line, []byte("\ufeff")))
}

// Parse returns the message of a trimmed line, which has passed [node.Post.Check]. Its text may share memory with the line.
func Parse(line []byte) (node.Post, error) { return new(fields).parse(line) }

func (f *fields) parse(line []byte) (node.Post, error) {
	if len(line) > MaxBytes {
		return node.Post{}, TooLong(line)
	}
	s := scanner{data: line}
	for s.open('{'); s.more('}'); {
		f.read(&s, s.key())
	}
	s.skipSpace()
	if s.at < len(line) {
		s.expected("the end of the line")
	}
	if s.err != nil {
		return node.Post{}, cmp.Or(otherFormat(line), s.err)
	}
	return f.post()
}

// fields are those of a line that matter.
type fields struct {
	topic      string
	headers    []node.Header
	headerList []node.Header // has repeated keys too, and so replaces headers
	text       []byte
	hasText    bool
	base64     []byte // the exact payload, which replaces text
	keep       bool
	transient  bool
	ttl        time.Duration
	key        string
	hasID      bool
	id         []byte // a message ID, if a peer has printed the line
	unknown    []byte // the name of a field that only a line with a message ID may have
}

// read reads the value of one field. A null is as good as no field, but a key must not vanish so.
func (f *fields) read(s *scanner, name []byte) {
	if string(name) != "idempotency_key" && s.word("null") {
		return
	}
	switch string(name) {
	case "topic":
		f.topic = string(s.text("topic"))
	case "text":
		f.text = s.text("text")
		f.hasText = true
	case "base64":
		f.base64 = s.text("base64")
	case "kept", "keep":
		f.keep = s.boolean(name)
	case "transient":
		f.transient = s.boolean(name)
	case "ttl_ms":
		f.ttl = readTTL(s)
	case "headers":
		f.headers = readHeaders(s)
	case "header_list":
		f.headerList = readHeaderList(s)
	case "id":
		f.id = readID(s)
		f.hasID = true
	case "idempotency_key":
		f.key = readKey(s)
	case "origin", "name", "seq", "hops", "trace_id", "traceparent", "time", "current", "alone", "version", "position", "missed", "gap", "transient_missed", "stream_ms":
		s.skipValue()
	default: // also the key that a peer prints: as an idempotency_key it would keep a message from being sent again
		f.unknown = name
		s.skipValue()
	}
}

// readID returns nil for an ID that is no string, as other programs have them.
func readID(s *scanner) []byte {
	if s.take('"') {
		return s.restOfString()
	}
	s.skipValue()
	return nil
}

func readKey(s *scanner) string {
	key := s.text("idempotency_key")
	if s.err == nil && (len(key) == 0 || len(key) > node.MaxKey) {
		s.fail(fmt.Errorf("idempotency_key has %d bytes, and its limits are 1 and %d", len(key), node.MaxKey))
	}
	return string(key)
}

// ignoresID reports whether the line has an ID that its author may take for an idempotency key.
func (f *fields) ignoresID() bool { return f.hasID && f.key == "" && !f.keep && !isMessageID(f.id) }

func isMessageID(id []byte) bool {
	_, _, err := wire.ParseMessageID(string(id))
	return err == nil
}

func readTTL(s *scanner) time.Duration {
	s.skipSpace()
	from := s.at
	s.skipValue()
	ms, err := strconv.ParseInt(string(s.data[from:s.at]), 10, 64)
	if err != nil && !errors.Is(err, strconv.ErrRange) {
		s.fail(errors.New("ttl_ms must be a whole number of milliseconds"))
		return 0
	}
	const most = math.MaxInt64 / int64(time.Millisecond) // more would overflow
	d := time.Duration(min(max(ms, -most), most)) * time.Millisecond
	if err := ttl.Check(d); err != nil {
		s.fail(fmt.Errorf("ttl_ms: %w", err))
	}
	return d
}

func readHeaders(s *scanner) (list []node.Header) {
	for s.open('{'); s.more('}'); {
		key := string(s.key())
		list = append(list, node.Header{Key: key, Value: string(s.text("a header"))})
	}
	return list
}

func readHeaderList(s *scanner) (list []node.Header) {
	for s.open('['); s.more(']'); {
		var header node.Header
		for s.open('{'); s.more('}'); {
			switch string(s.key()) {
			case "key":
				header.Key = string(s.text("a header's key"))
			case "value":
				header.Value = string(s.text("a header"))
			default:
				s.fail(errors.New(`an entry of header_list has only "key" and "value"`))
			}
		}
		list = append(list, header)
	}
	return list
}

// post refuses what would publish something else than was meant. A later release may print more fields, so a line
// with a message ID may have unknown ones.
func (f *fields) post() (node.Post, error) {
	post := node.Post{Topic: f.topic, Headers: f.headers, Keep: f.keep, Text: f.text, Transient: f.transient, TTL: f.ttl, Key: f.key, Bulk: f.key != ""}
	// A line does not say whether its message was hidden. The values of the MQTT server are.
	post.Hidden = strings.HasPrefix(f.topic, parts.Topics) || strings.HasPrefix(f.topic, "$hearsay/will/") || sessions.HashIn(f.topic) != ""
	if f.headerList != nil {
		post.Headers = f.headerList
	}
	var err error
	switch {
	case f.unknown != nil && !isMessageID(f.id):
		return post, fmt.Errorf("it has the unknown field %.64q; a message has topic, headers, text or base64, keep, transient, ttl_ms and idempotency_key", f.unknown)
	case len(f.base64) > 0:
		if post.Text, err = base64.StdEncoding.AppendDecode(nil, f.base64); err != nil {
			return post, fmt.Errorf("base64: %w", err)
		}
	case !f.hasText:
		return post, errors.New(`it has no text; to delete a value, write "text":""`)
	}
	return post, post.Check()
}
