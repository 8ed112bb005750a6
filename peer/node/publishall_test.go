package node_test

import (
	"errors"
	"fmt"
	"testing"

	"hearsay/internal/core/wire"
	"hearsay/peer/node"
)

func TestPublishAllKeepsTheOrderAndReturnsAReceiptForEach(t *testing.T) {
	other := read(start(t, "reader"))
	n := start(t, "batch", other.node)
	texts := make([][]byte, 10_000) // more than may wait for the loop at once
	for i := range texts {
		texts[i] = fmt.Appendf(nil, "text-%d", i)
	}
	receipts, err := n.PublishAll(t.Context(), texts)
	if err != nil || len(receipts) != len(texts) {
		t.Fatalf("%d receipts for %d texts: %v", len(receipts), len(texts), err)
	}
	for i, r := range receipts {
		if want := receipts[0].Seq + uint64(i); r.Seq != want {
			t.Fatalf("receipt %d has number %d, want %d", i, r.Seq, want)
		}
	}
	other.want(t, "text", 0, len(texts)-1)
}

func TestPublishAllPublishesNothingIfOneTextIsTooLong(t *testing.T) {
	other := read(start(t, "reader"))
	n := start(t, "batch", other.node)
	receipts, err := n.PublishAll(t.Context(), [][]byte{[]byte("refused"), make([]byte, wire.MaxBody+1)})
	if !errors.Is(err, node.ErrTooLong) || len(receipts) != 0 {
		t.Fatalf("%d receipts and %v, want none and ErrTooLong", len(receipts), err)
	}
	publish(t, n, "next-1")
	other.want(t, "next", 1, 1)
}

func TestPublishAllFailsAfterClose(t *testing.T) {
	n := start(t, "batch")
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	receipts, err := n.PublishAll(t.Context(), [][]byte{[]byte("late")})
	if !errors.Is(err, node.ErrClosed) || len(receipts) != 0 {
		t.Errorf("%d receipts and %v, want none and ErrClosed", len(receipts), err)
	}
}
