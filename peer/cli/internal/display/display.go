// Package display formats messages as text or JSON. It escapes what other peers have sent, so that
// their text cannot control a terminal.
package display

import (
	"bytes"
	"sync"
	"unicode"
	"unicode/utf8"

	"hearsay/peer/api"
	"hearsay/peer/internal/format/jsonline"
	"hearsay/peer/node"
)

// AppendEscaped appends text so that it stays on its line and cannot drive a terminal: control
// characters, and characters that reorder a line, as \n, \t, \xNN or \uNNNN; bytes that are not UTF-8
// as \xNN.
func AppendEscaped(dst, text []byte) []byte {
	const hex = "0123456789abcdef"
	for len(text) > 0 {
		if n := plain(text); n > 0 {
			dst, text = append(dst, text[:n]...), text[n:]
			continue
		}
		r, size := utf8.DecodeRune(text)
		switch {
		case r == '\n':
			dst = append(dst, `\n`...)
		case r == '\r':
			dst = append(dst, `\r`...)
		case r == '\t':
			dst = append(dst, `\t`...)
		case r == utf8.RuneError && size == 1, r < 0x80 && unicode.IsControl(r):
			dst = append(dst, '\\', 'x', hex[text[0]>>4], hex[text[0]&15])
		case unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) || r == '\u2028' || r == '\u2029':
			dst = append(dst, '\\', 'u', hex[r>>12&15], hex[r>>8&15], hex[r>>4&15], hex[r&15])
		default:
			dst = append(dst, text[:size]...)
		}
		text = text[size:]
	}
	return dst
}

// plain is how many bytes at the beginning of text are printable ASCII: nearly all, nearly always.
func plain(text []byte) int {
	for i, c := range text {
		if c < ' ' || c > '~' {
			return i
		}
	}
	return len(text)
}

var messageCodec = sync.OnceValue(jsonline.NewCodec[api.Message])

// FormatJSON appends a message as one line of JSON.
func FormatJSON(lines *bytes.Buffer, m *api.Message) {
	lines.Write(messageCodec().Append(lines.AvailableBuffer(), m, api.NewEncoder))
}

// AppendLine appends a message in human-readable form: NAME: TEXT, or NAME [TOPIC KEY=VALUE]: TEXT. A name contains no
// space, so the two forms cannot be confused.
func AppendLine(dst []byte, m *node.Message) []byte {
	dst = AppendEscaped(dst, []byte(m.Name))
	if m.Topic != "" {
		dst = AppendEscaped(append(dst, " ["...), []byte(m.Topic))
		for _, h := range m.Headers {
			if isBookkeeping(h.Key) {
				continue
			}
			dst = AppendEscaped(append(dst, ' '), []byte(h.Key+"="+h.Value))
		}
		dst = append(dst, ']')
	}
	dst = AppendEscaped(append(dst, ": "...), m.Text)
	return append(dst, '\n')
}
