package api

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"hearsay/internal/core/log/crossing"
	"hearsay/peer/internal/format/jsonline"
	"hearsay/peer/node"
)

// Headers are a message's headers. Their JSON form is an object; if a key repeats, the object has
// its last value. The headers are packed into one string, so that a Message can be compared with
// ==. The zero value has no headers.
type Headers struct {
	packed string // In packed, each key and each value ends with NUL, which no header may contain.
}

// HeaderList is like Headers, but its JSON form is a list of keys and values. The list keeps their order and repeated keys.
type HeaderList Headers

// NewHeaders packs list into a Headers value.
func NewHeaders(list []node.Header) Headers {
	var packed strings.Builder
	for _, h := range list {
		packed.WriteString(h.Key + "\x00" + h.Value + "\x00")
	}
	return Headers{packed.String()}
}

// List returns the headers in their order.
func (h Headers) List() []node.Header {
	var list []node.Header
	for rest := h.packed; rest != ""; {
		var header node.Header
		header.Key, rest, _ = strings.Cut(rest, "\x00")
		header.Value, rest, _ = strings.Cut(rest, "\x00")
		list = append(list, header)
	}
	return list
}

// MarshalJSON writes the keys in their order.
func (h Headers) MarshalJSON() ([]byte, error) {
	out := append(make([]byte, 0, 2*len(h.packed)+8), '{')
	for i, header := range lastOfEach(h.List()) {
		if i > 0 {
			out = append(out, ',')
		}
		out = append(jsonline.AppendString(out, header.Key, NewEncoder), ':')
		out = jsonline.AppendString(out, header.Value, NewEncoder)
	}
	return append(out, '}'), nil
}

// packPlain packs a short object without escapes and repeated keys, which most headers are. It refuses any other.
func packPlain(object []byte) (h Headers, ok bool) {
	var room [512]byte
	if len(object) > len(room) {
		return h, false
	}
	packed := room[:0]
	mayRepeat := false
	size := jsonline.ScanObject(object, func(key, value []byte) {
		start := len(packed)
		packed = append(append(packed, key...), 0)
		mayRepeat = mayRepeat || bytes.Contains(packed[:start], packed[start:])
		packed = append(append(packed, value...), 0)
	})
	return Headers{string(packed)}, size > 0 && size == len(object) && !mayRepeat
}

// UnmarshalJSON keeps the order of the keys.
func (h *Headers) UnmarshalJSON(data []byte) error {
	if plain, ok := packPlain(data); ok {
		*h = plain
		return nil
	}
	var values map[string]string
	if err := json.Unmarshal(data, &values); err != nil || values == nil {
		return err
	}
	// A map loses the order of the keys, so read them again as tokens. data is known to be an
	// object of strings: an opening brace, followed by alternating keys and values.
	dec := json.NewDecoder(bytes.NewReader(data))
	_, _ = dec.Token()
	var list []node.Header
	for dec.More() {
		token, _ := dec.Token()
		_, _ = dec.Token()
		key, _ := token.(string)
		list = append(list, node.Header{Key: key, Value: values[key]})
	}
	return h.set(list)
}

func (h *Headers) set(list []node.Header) error {
	*h = NewHeaders(list)
	if strings.Count(h.packed, "\x00") != 2*len(list) {
		return errors.New("a header has a NUL character")
	}
	return nil
}

// MarshalJSON encodes the headers as a JSON array, in their original order.
func (l HeaderList) MarshalJSON() ([]byte, error) {
	var out bytes.Buffer
	err := NewEncoder(&out).Encode(Headers(l).List())
	return out.Bytes(), err
}

// UnmarshalJSON decodes the JSON array that MarshalJSON writes.
func (l *HeaderList) UnmarshalJSON(data []byte) error {
	var list []node.Header
	if err := json.Unmarshal(data, &list); err != nil {
		return err
	}
	return (*Headers)(l).set(list)
}

// lastOfEach returns list with only the last header for each key.
func lastOfEach(list []node.Header) []node.Header {
	if len(list) < 2 {
		return list
	}
	last := make([]node.Header, 0, len(list))
	for i, h := range list {
		if !slices.ContainsFunc(list[i+1:], func(later node.Header) bool { return later.Key == h.Key }) {
			last = append(last, h)
		}
	}
	return last
}

func (m *Message) setHeaders(list []node.Header) {
	last := lastOfEach(list)
	m.Headers = NewHeaders(last)
	if len(last) < len(list) {
		m.HeaderList = HeaderList(NewHeaders(list))
	}
}

// takeFrom fills m.From for a message that came from another site over a bridge. It returns the
// message's headers without crossing.Header, which names that site. If the header stayed, a program
// that copies the headers into a new message would make that message appear to come from the other
// site.
func (m *Message) takeFrom(from *node.Message) []node.Header {
	if m.From = from.From(); m.From.ID == "" {
		return from.Headers
	}
	return slices.DeleteFunc(slices.Clone(from.Headers), func(h node.Header) bool { return h.Key == crossing.Header })
}

// AllHeaders returns the headers as they were published.
func (m *Message) AllHeaders() []node.Header {
	if m.HeaderList != (HeaderList{}) {
		return Headers(m.HeaderList).List()
	}
	return m.Headers.List()
}

// Payload returns the message's exact payload: the decoded Base64 field if it is set, and otherwise
// Text.
func (m *Message) Payload() []byte {
	if exact, err := base64.StdEncoding.DecodeString(m.Base64); err == nil && len(exact) > 0 {
		return exact
	}
	return []byte(m.Text)
}
