package wire

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// A sampler may decide by any part of a trace's ID.
func TestEveryBitOfANewContextIsDrawn(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	var set [len(TraceID{}) + len(SpanID{})]byte
	for range 64 {
		c := NewContext(r, true)
		for i, b := range slices.Concat(c.Trace[:], c.Span[:]) {
			set[i] |= b
		}
	}
	if slices.Min(set[:]) != 0xff {
		t.Errorf("only the bits %x are ever set", set)
	}
}
