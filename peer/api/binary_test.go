package api

import (
	"bytes"
	"encoding/json"
	"math/rand/v2"
	"net/http/httptest"
	"testing"
	"unicode/utf8"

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

func TestInvalidBytesAreReplacedAsInAConversionToRunes(t *testing.T) {
	// These are the bytes at which the rules of UTF-8 change.
	edges := []byte("\x00\x7f\x80\x8f\x90\x9f\xa0\xbf\xc0\xc1\xc2\xdf\xe0\xed\xef\xf0\xf4\xf5\xff")
	var extend func(payload []byte)
	extend = func(payload []byte) {
		if got, want := replaceInvalid(payload), string(bytes.Runes(payload)); got != want {
			t.Fatalf("%q becomes %q, want %q", payload, got, want)
		}
		for i := 0; i < len(edges) && len(payload) < utf8.UTFMax; i++ {
			extend(append(payload, edges[i]))
		}
	}
	extend(nil)
}

// BenchmarkLargePayloads reads a history of 100 messages of 60 KiB through a client.
func BenchmarkLargePayloads(b *testing.B) {
	const count, size = 100, 60 << 10
	binary := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(binary) // It never fails.
	for name, payload := range map[string][]byte{"text": bytes.Repeat([]byte("x"), size), "binary": binary} {
		b.Run(name, func(b *testing.B) {
			n, s := serve(b)
			for range count {
				_, err := n.Send(b.Context(), node.Post{Topic: "camera", Text: payload})
				must(b, err)
			}
			for b.Loop() {
				feed, err := NewClient(s.Addr()).Subscribe(b.Context(), node.ListenOptions{History: true})
				must(b, err)
				for read := 0; read < count; {
					line, err := feed.Next()
					must(b, err)
					if len(line.Payload()) == size {
						read++
					}
				}
				feed.Close()
			}
		})
	}
}
