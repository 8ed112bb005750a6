package wire

import (
	"bytes"
	"reflect"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// genBurstMsg draws from so few values that a message often starts like the one before it, or nearly so.
var genBurstMsg = rapid.Custom(func(t *rapid.T) Msg {
	return Msg{
		Time:    rapid.SampledFrom([]time.Duration{0, time.Millisecond, 10 * time.Millisecond}).Draw(t, "time"),
		Hops:    rapid.SampledFrom([]int{1, 12}).Draw(t, "hops"),
		Span:    rapid.SampledFrom([]SpanID{{}, {}, {7: 1}}).Draw(t, "span"),
		Number:  rapid.SampledFrom([]int{0, 1, 10}).Draw(t, "number"),
		Seq:     genSeq.Draw(t, "seq"),
		Context: genContext.Draw(t, "publisher"),
		Body:    rapid.SliceOfN(rapid.Byte(), 0, 20).Draw(t, "body"),
	}
})

func TestAnEncoderWritesWhatAppendMsgWrites(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var encoder MsgEncoder
		for _, m := range rapid.SliceOfN(genBurstMsg, 30, 30).Draw(t, "messages") {
			got, want := encoder.Append([]byte("kept"), &m), AppendMsg([]byte("kept"), &m)
			if !bytes.Equal(got, want) {
				t.Fatalf("it writes %q, and not %q", got, want)
			}
		}
	})
}

func TestADecoderReadsWhatDecodeReads(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var buf []byte
		for _, m := range rapid.SliceOfN(genBurstMsg, 30, 30).Draw(t, "messages") {
			if buf = AppendMsg(buf, &m); rapid.Bool().Draw(t, "control") {
				buf = AppendFollow(buf)
			}
		}
		buf[rapid.IntRange(0, len(buf)-1).Draw(t, "damaged")] = rapid.SampledFrom([]byte("0 -\nx")).Draw(t, "by")
		buf = slices.Clip(buf[:len(buf)-rapid.IntRange(0, 40).Draw(t, "cut")])
		var decoder Decoder
		var got, want Frame
		for {
			n, err := decoder.Decode(buf, &got)
			wantN, wantErr := Decode(buf, &want)
			if n != wantN || !reflect.DeepEqual(err, wantErr) || n > 0 && !reflect.DeepEqual(got, want) {
				t.Fatalf("%q gives %d, %v, %+v, and not %d, %v, %+v", buf, n, err, got, wantN, wantErr, want)
			}
			if n == 0 {
				return
			}
			buf = buf[n:]
		}
	})
}
