package api

import (
	"net/http"
	"unicode/utf8"
)

// With this request header, a stream leaves the text of a binary payload empty. That text is twice
// as long as the payload's base64, and follows from it.
const (
	binaryHeader = "Hearsay-Binary"
	onlyBase64   = "base64"
)

func wantsOnlyBase64(r *http.Request) bool { return r.Header.Get(binaryHeader) == onlyBase64 }

// restoreText gives a binary payload the text that the peer has left out. As in JSON, each byte
// that is not UTF-8 becomes U+FFFD.
func (m *Message) restoreText() {
	if m.Text != "" || m.Base64 == "" {
		return
	}
	payload := m.Payload()
	text := make([]byte, 0, len(payload)*len(string(utf8.RuneError)))
	for len(payload) > 0 {
		r, size := utf8.DecodeRune(payload)
		text = utf8.AppendRune(text, r)
		payload = payload[size:]
	}
	m.Text = string(text)
}
