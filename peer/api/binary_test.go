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
