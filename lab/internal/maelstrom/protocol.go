package maelstrom

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
)

// MaxLine bounds a node's line, in bytes. It holds all values four times over. A longer one ends the node.
const MaxLine = 2 << 20

// The types of the lab's requests.
const (
	typeInit      = "init"
	typeTopology  = "topology"
	typeBroadcast = "broadcast"
	typeRead      = "read"
)

// Error codes that the lab treats specially.
const (
	codeNodeNotFound = 1
	codeNotSupported = 10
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
	Message   int                 `json:"message,omitempty"`
	InReplyTo json.RawMessage     `json:"in_reply_to,omitempty"`
	Code      int                 `json:"code,omitempty"`
	Text      string              `json:"text,omitempty"`
}

func encode(src, dest string, body labBody) []byte {
	line, err := json.Marshal(struct {
		Src  string  `json:"src"`
		Dest string  `json:"dest"`
		Body labBody `json:"body"`
	}{src, dest, body})
	if err != nil {
		panic(fmt.Sprintf("a %s cannot be written as JSON: %v", body.Type, err))
	}
	return append(line, '\n')
}

// object is a JSON object. A struct would also accept "Dest" for "dest", which other nodes do not.
type object map[string]json.RawMessage

// text is empty if the field is missing, or no string.
func (o object) text(key string) (text string) {
	_ = json.Unmarshal(o[key], &text)
	return text
}

// Line is one line of a node's standard output.
type Line struct {
	raw     []byte
	flaw    *problem // why it is no message
	src     string
	dest    string
	kind    string // the body's type
	rawBody []byte
	body    object

	// values are the indexes of what may be the lab's values: anywhere in a body for a node, or in the list of a read_ok.
	values  []int
	listed  bool     // the body has a list of messages
	strange []string // what else is in that list
}

// Parse reads a line, with its line break if it has one, and keeps raw. It needs no Cluster, so lines can be parsed in parallel.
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
	if json.Unmarshal(l.rawBody, &l.body) != nil || l.body == nil || l.src == "" || l.dest == "" {
		l.flaw = new(notMessage(l.raw))
		return
	}
	l.kind = l.body.text("type")
	if l.dest != clientName {
		l.values = recognize(l.rawBody)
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

// integer reads a whole number in any form. Some languages write 7000001.0 or 7.000001e+06.
func integer(text []byte) (int, bool) {
	number, err := strconv.ParseFloat(string(text), 64)
	if err != nil || number != math.Trunc(number) || math.Abs(number) > math.MaxInt32 {
		return 0, false
	}
	return int(number), true
}

// indexOf is the index that a number has, or will have, among the lab's values.
func indexOf(text []byte) (int, bool) {
	number, ok := integer(text)
	index := number - firstValue
	return index, ok && index >= 0 && index < maxValues
}

// recognize finds values in a body, each once: as numbers, in keys and in strings.
func recognize(body []byte) (indexes []int) {
	for len(body) > 0 {
		length := numberLength(body)
		if length == 0 {
			body = body[1:]
			continue
		}
		if index, ok := indexOf(body[:length]); ok {
			indexes = append(indexes, index)
		}
		body = body[length:]
	}
	slices.Sort(indexes)
	return slices.Compact(indexes)
}

// numberLength is the length of the unsigned number with which text begins, or 0.
func numberLength(text []byte) int {
	length := countDigits(text)
	if length == 0 {
		return 0
	}
	for _, mark := range []string{".", "e+", "E+", "e", "E"} {
		rest, found := bytes.CutPrefix(text[length:], []byte(mark))
		if found && countDigits(rest) > 0 {
			length += len(mark) + countDigits(rest)
		}
	}
	return length
}

func countDigits(text []byte) (n int) {
	for n < len(text) && text[n] >= '0' && text[n] <= '9' {
		n++
	}
	return n
}
