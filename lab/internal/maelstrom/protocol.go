package maelstrom

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
)

// MaxLine is the maximum length in bytes of a line that a node writes. It is four times the size of a read that lists
// all broadcast values. The lab kills a node that writes a longer line.
const MaxLine = 2 << 20

// The types of the lab's requests.
const (
	typeInit      = "init"
	typeTopology  = "topology"
	typeBroadcast = "broadcast"
	typeRead      = "read"
	typeEcho      = "echo"
	typeGenerate  = "generate"
	typeAdd       = "add"
)

// Error codes that the lab sends, or treats specially.
const (
	codeNodeNotFound       = 1
	codeNotSupported       = 10
	codeUnavailable        = 11
	codeAbort              = 14
	codeNoSuchKey          = 20
	codePreconditionFailed = 22
)

// definite reports whether an error code promises that the request had no effect.
func definite(code int) bool {
	return slices.Contains([]int{1, 10, 11, 12, 14, 20, 21, 22, 30}, code)
}

// labBody is the body of any message that the lab writes.
type labBody struct {
	Type      string              `json:"type"`
	MsgID     int                 `json:"msg_id,omitempty"`
	NodeID    string              `json:"node_id,omitempty"`
	NodeIDs   []string            `json:"node_ids,omitempty"`
	Topology  map[string][]string `json:"topology,omitempty"`
	Message   *int                `json:"message,omitempty"`
	Echo      *string             `json:"echo,omitempty"`
	Delta     *int                `json:"delta,omitempty"`
	Key       json.RawMessage     `json:"key,omitempty"`
	From      *int                `json:"from,omitempty"`
	To        *int                `json:"to,omitempty"`
	Element   *int                `json:"element,omitempty"`
	Msg       *int                `json:"msg,omitempty"`
	Offsets   map[string]int64    `json:"offsets,omitzero"`
	Keys      []string            `json:"keys,omitempty"`
	Txn       []step              `json:"txn,omitempty"`
	Value     json.RawMessage     `json:"value,omitempty"`
	InReplyTo json.RawMessage     `json:"in_reply_to,omitempty"`
	Code      int                 `json:"code,omitempty"`
	Text      string              `json:"text,omitempty"`
}

func errorBody(code int, text string) labBody { return labBody{Type: "error", Code: code, Text: text} }

func (b labBody) encode() []byte { return mustMarshal(b) }

func mustMarshal[T any](value T) []byte {
	text, err := json.Marshal(value)
	if err != nil {
		panic(fmt.Sprintf("a %T cannot be written as JSON: %v", value, err))
	}
	return text
}

// envelop wraps a body in a message line with the next message ID.
func (c *Cluster) envelop(src, dest string, body []byte) []byte {
	line := fmt.Appendf(nil, `{"id":%d,"src":%s,"dest":%s,"body":%s}`+"\n", c.envelopes, mustMarshal(src), mustMarshal(dest), body)
	c.envelopes++
	return line
}

// canonical returns a canonical encoding, which is identical for equal JSON values. A missing value becomes null.
func canonical(text json.RawMessage) string {
	var value any
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	_ = d.Decode(&value) // The text is either missing or was already parsed successfully.
	return string(mustMarshal(value))
}

// object is a JSON object. It is a map because a struct would also accept "Dest" for "dest", which other nodes do not
// accept.
type object map[string]json.RawMessage

// text returns a string field, or "" if the field is missing or not a string.
func (o object) text(key string) (text string) {
	_ = json.Unmarshal(o[key], &text)
	return text
}

// extra returns the first key that is not allowed.
func (o object) extra(allowed ...string) (key string, found bool) {
	for _, key := range slices.Sorted(maps.Keys(o)) {
		if !slices.Contains(allowed, key) {
			return key, true
		}
	}
	return "", false
}

// wholeOrMissing reports whether an optional field is absent or a whole number.
func (o object) wholeOrMissing(key string) bool {
	text, there := o[key]
	number, err := strconv.ParseFloat(string(text), 64)
	return !there || err == nil && number == math.Trunc(number)
}

// Line is one line of a node's standard output.
type Line struct {
	raw     []byte
	flaw    *problem // why the line is not a valid message
	src     string
	dest    string
	kind    string // the body's type
	rawBody []byte
	body    object

	found found // the possible broadcast values in a body addressed to a node

	// These fields are set only for a body addressed to a client.
	listed  bool     // the body has a "messages" list
	values  []int    // The entries of "messages" that may be broadcast values, as indexes into Cluster.values.
	strange []string // the list's other entries
}

// Parse parses one line of a node's output. raw must include the line break, if there was one, and the result retains
// raw. Parse uses no Cluster, so lines can be parsed in parallel.
func Parse(raw []byte) *Line {
	l := &Line{raw: raw}
	var envelope object
	switch {
	case len(raw) > MaxLine:
		l.flaw = new(endlessLine(raw))
	case json.Unmarshal(raw, &envelope) != nil:
		l.flaw = new(notJSON(raw))
	case !bytes.HasSuffix(raw, []byte("\n")):
		l.flaw = new(noLineBreak())
	default:
		l.open(envelope)
	}
	return l
}

func (l *Line) open(envelope object) {
	l.src = envelope.text("src")
	l.dest = envelope.text("dest")
	l.rawBody = envelope["body"]
	if json.Unmarshal(l.rawBody, &l.body) != nil || l.body == nil || l.src == "" || l.dest == "" || !envelope.wholeOrMissing("id") {
		l.flaw = new(notMessage(l.raw))
		return
	}
	if key, found := envelope.extra("id", "src", "dest", "body"); found {
		l.flaw = new(extraInEnvelope(key))
		return
	}
	l.kind = l.body.text("type")
	if !IsClient(l.dest) {
		l.found = recognize(l.rawBody)
		return
	}
	var list []json.RawMessage
	l.listed = json.Unmarshal(l.body["messages"], &list) == nil
	for _, entry := range list {
		if index, ok := indexOf(entry); ok {
			l.values = append(l.values, index)
		} else if len(l.strange) < maxInvented {
			l.strange = append(l.strange, excerpt(entry))
		}
	}
}

// malformed returns the problem if a response does not match Maelstrom's schema, or nil. The argument field names the
// required field, if any. For init_ok, Maelstrom checks only the type.
func (l *Line) malformed(request, field string) *problem {
	_, whole := integer(l.body[field])
	switch {
	case l.kind != request+"_ok":
		return new(wrongType(request, l.kind))
	case request == typeInit:
		return nil
	case field == "messages" && !l.listed:
		return new(noList(l.rawBody))
	case field == "value" && !whole:
		return new(malformedAnswer(request, l.rawBody, "put the counter, even if it is 0, as a whole number into the field value"))
	}
	return l.wrongFields(request, field)
}

// wrongFields returns a problem if a response lacks a required field or has an unexpected one, and otherwise nil.
func (l *Line) wrongFields(request, field string) *problem {
	allowed := []string{"type", "in_reply_to", "msg_id"}
	if field != "" {
		allowed = append(allowed, field)
	}
	extra, hasExtra := l.body.extra(allowed...)
	switch {
	case field != "" && l.body[field] == nil:
		return new(malformedAnswer(request, l.rawBody, "it lacks the field "+field))
	case hasExtra:
		return new(malformedAnswer(request, l.rawBody, "leave out the field "+quote(extra)+", which Maelstrom does not allow there"))
	case !l.body.wholeOrMissing("msg_id"):
		return new(malformedAnswer(request, l.rawBody, "make msg_id a whole number, or leave it out"))
	}
	return nil
}

// integer reads a whole number in any form. Some languages write 7000001.0 or 7.000001e+06.
func integer(text []byte) (int, bool) {
	if number, err := strconv.Atoi(string(text)); err == nil && number >= 0 && number <= math.MaxInt32 {
		return number, true // The usual form, which is much faster to read.
	}
	number, err := strconv.ParseFloat(string(text), 64)
	if err != nil || number != math.Trunc(number) || math.Abs(number) > math.MaxInt32 {
		return 0, false
	}
	return int(number), true
}
