package wire

import (
	"bytes"
	"math/rand/v2"
	"testing"
	"time"
)

// sampleMsg is a message of 100 bytes as a busy mesh relays it: unsampled unless a span is given.
func sampleMsg(sampled bool) []byte {
	m := Msg{Time: 635410 * time.Millisecond, Hops: 2, Number: 3, Seq: 120345, Body: bytes.Repeat([]byte("x"), 100)}
	if sampled {
		m.Context = NewContext(rand.New(rand.NewPCG(1, 2)), true)
		m.Span = m.Context.Span
	}
	return AppendMsg(nil, &m)
}

func BenchmarkDecodeMsg(b *testing.B) {
	for name, sampled := range map[string]bool{"unsampled": false, "sampled": true} {
		b.Run(name, func(b *testing.B) {
			buf := sampleMsg(sampled)
			var f Frame
			b.ReportAllocs()
			for b.Loop() {
				if n, err := Decode(buf, &f); n != len(buf) || err != nil {
					b.Fatal(n, err)
				}
			}
		})
	}
}

func BenchmarkAppendMsg(b *testing.B) {
	buf := make([]byte, 0, 1024)
	var f Frame
	Decode(sampleMsg(false), &f)
	b.ReportAllocs()
	for b.Loop() {
		buf = AppendMsg(buf[:0], &f.Msg)
	}
}

func BenchmarkDecodeControl(b *testing.B) {
	marks := make([]Mark, MaxMarks)
	for i := range marks {
		marks[i] = Mark{i, 120345}
	}
	for _, bench := range []struct {
		name  string
		frame []byte
	}{
		{"ping", AppendPing(nil, Ping{Nonce: 77, Slots: Slots{3, 3, 2, 6}})},
		{"ihave-1", AppendIHave(nil, marks[:1])},
		{"ihave-40", AppendIHave(nil, marks)},
	} {
		b.Run(bench.name, func(b *testing.B) {
			var f Frame
			b.ReportAllocs()
			for b.Loop() {
				if n, err := Decode(bench.frame, &f); n != len(bench.frame) || err != nil {
					b.Fatal(n, err)
				}
			}
		})
	}
}
