package otlp

import (
	"bytes"
	"errors"
	"fmt"
	"testing"

	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
)

func TestJSONInBatchesEqualsJSONAtOnce(t *testing.T) {
	const tricky = `"spans":[]}]}`
	senders := []*Resource{{Service: tricky}, {Service: "other"}}
	for _, count := range []int{0, 1, 2 * decodedAtOnce, 5 * decodedAtOnce} {
		store := NewStore()
		for i := range count {
			span := &tracepb.Span{TraceId: fmt.Appendf(nil, "%016d", i/3), SpanId: fmt.Appendf(nil, "%08d", i), Name: tricky}
			store.Add(senders[i%2], []*tracepb.Span{span})
		}
		var got, want bytes.Buffer
		if err := errors.Join(store.Encoded().WriteJSON(&got), WriteJSON(&want, store.Spans())); err != nil {
			t.Fatal(err)
		}
		if got.String() != want.String() || bytes.Count(got.Bytes(), []byte(`"spanId"`)) != count {
			t.Errorf("%d spans are written as %.300s, want %.300s", count, &got, &want)
		}
	}
}
