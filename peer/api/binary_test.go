package api

import (
	"bytes"
	"encoding/json"
	"math/rand/v2"
	"net/http/httptest"
	"testing"

	"hearsay/peer/node"
)

func TestAFeedRestoresTheTextOfABinaryPayload(t *testing.T) {
	random := rand.NewChaCha8([32]byte{})
	for size := range 300 {
		payload := make([]byte, size)
		_, _ = random.Read(payload) // It never fails.
		m := ToMessage(&node.Message{Origin: "a.1", Text: append(payload, "ä\ufffd\xe2\x82"...)})
		lineOf := func(short bool) []byte {
			response := httptest.NewRecorder()
			w := &streamWriter{ResponseWriter: response, onlyBase64: short}
			must(t, w.writeMessage(&m))
			w.drain()
			return response.Body.Bytes()
		}
		var want Message
		must(t, json.Unmarshal(lineOf(false), &want))
		short := lineOf(true)
		got, err := new(Feed).parse(short)
		must(t, err)
		got.restoreText()
		if got.Message != want || !bytes.Contains(short, []byte(`"text":""`)) {
			t.Fatalf("%sis read as %+v, want %+v", short, got.Message, want)
		}
	}
}
