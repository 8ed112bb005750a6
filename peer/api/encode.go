package api

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"sync"
	"unicode"
	"unicode/utf8"

	"hearsay/peer/internal/format/jsonline"
)

// NewEncoder returns an encoder of JSON lines that can be shown in a terminal: it writes characters that control a
// terminal or reorder a line as \uXXXX, which means the same to programs.
func NewEncoder(w io.Writer) *json.Encoder { return escaper{w: w}.encoder() }

// newResponseEncoder is NewEncoder with shorter lines for binary payloads, because HTTP clients
// limit the length of a line. The decoded fields are equal.
func newResponseEncoder(w io.Writer) *json.Encoder { return escaper{w: w, short: true}.encoder() }

// messageCodec writes and reads the messages of a stream.
var messageCodec = sync.OnceValue(jsonline.NewCodec[Message])

// appendResponseLine appends the line that newResponseEncoder writes for m.
func appendResponseLine(b []byte, m *Message) []byte {
	return messageCodec().Append(b, m, newResponseEncoder)
}

func (e escaper) encoder() *json.Encoder {
	enc := json.NewEncoder(e)
	enc.SetEscapeHTML(false)
	return enc
}

// escapedReplacement is what encoding/json writes for each byte that is not UTF-8.
const escapedReplacement = `\ufffd`

// escaper escapes what encoding/json leaves as it is. In JSON such characters stand only in strings.
type escaper struct {
	w     io.Writer
	short bool // It writes U+FFFD itself, which is half as long as escapedReplacement.
}

// Write takes whole values, as an Encoder writes them.
func (e escaper) Write(p []byte) (int, error) {
	var out []byte
	done := 0
	for i := 0; i < len(p); {
		if p[i] < 0x7f && p[i] != '\\' {
			i++
			continue
		}
		if p[i] == '\\' {
			if e.short && bytes.HasPrefix(p[i:], []byte(escapedReplacement)) {
				out = utf8.AppendRune(append(out, p[done:i]...), utf8.RuneError)
				done = i + len(escapedReplacement)
			}
			i += 2 // The next byte may be a backslash that begins no escape.
			continue
		}
		r, size := utf8.DecodeRune(p[i:])
		if r != utf8.RuneError && (unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r)) { // A binary payload is mostly RuneError.
			out = fmt.Appendf(append(out, p[done:i]...), `\u%04x`, r)
			done = i + size
		}
		i += size
	}
	if done == 0 {
		return e.w.Write(p)
	}
	if _, err := e.w.Write(append(out, p[done:]...)); err != nil {
		return 0, err
	}
	return len(p), nil
}
