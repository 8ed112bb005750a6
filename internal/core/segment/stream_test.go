package segment

import (
	"bytes"
	"reflect"
	"testing"
	"time"

	"pgregory.net/rapid"

	"hearsay/internal/core/wire"
)

// genBurstRecord draws from so few times that a record often shares some with the one before it.
var genBurstRecord = rapid.Custom(func(t *rapid.T) *Record {
	times := rapid.SampledFrom([]time.Time{savedDay, savedDay.Add(time.Second), savedDay.Add(time.Hour)})
	r := savedMessage(rapid.Uint64Range(1, 300).Draw(t, "seq"), times.Draw(t, "published"))
	r.Before = times.Draw(t, "before")
	r.Key = rapid.SampledFrom([]string{"", "key"}).Draw(t, "key")
	r.Context = rapid.SampledFrom([]wire.Context{{}, {Trace: wire.TraceID{1}, Span: wire.SpanID{1}}}).Draw(t, "context")
	if r.Local = rapid.Bool().Draw(t, "local"); r.Local {
		r.Unshared = times.Draw(t, "unshared")
	}
	if r.Late = rapid.Bool().Draw(t, "late"); r.Late {
		r.Held = time.Minute
	}
	return r
})

func TestAnEncoderWritesWhatAppendRecordWrites(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var encoder Encoder
		for _, r := range rapid.SliceOfN(genBurstRecord, 20, 20).Draw(t, "records") {
			if got, want := encoder.Append(nil, r), AppendRecord(nil, r); !bytes.Equal(got, want) {
				t.Fatalf("it writes %q, and not %q", got, want)
			}
		}
	})
}

func TestTheIndexGetsFromAnEncodedRecordWhatTheRecordSays(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var d decoder
		var got indexedMessage
		for _, r := range rapid.SliceOfN(genBurstRecord, 5, 5).Draw(t, "records") {
			want := indexedMessage{r.Origin, r.Name, runOf(r), r.Key, r.Local, r.Held, r.Body}
			if !d.indexed(AppendRecord(nil, r), r.Published.UnixNano(), &got) || !reflect.DeepEqual(got, want) {
				t.Fatalf("it gets %+v, and not %+v", got, want)
			}
		}
	})
}
