package pages

import (
	"bytes"
	"testing"
	"time"
)

// A huge page takes in the buffers beside the prepared one, which readers may hold.
func TestMemoryBesideABufferKeepsItsContent(t *testing.T) {
	const size = 256 << 10
	var grower Grower
	var buffers [][]byte
	for i := range 64 {
		buf := make([]byte, 0, size)
		grower.Prepare(time.Time{}, buf)
		buffers = append(buffers, append(buf, bytes.Repeat([]byte{byte(i + 1)}, size)...))
	}
	for i, buf := range buffers {
		if got := bytes.Count(buf, []byte{byte(i + 1)}); got != size {
			t.Errorf("buffer %d has %d of its %d bytes", i, got, size)
		}
	}
	if asked := grower.Asked(); asked < 8 || asked > 64 {
		t.Errorf("16 MiB were prepared as %d huge pages", asked)
	}
}

func TestAPauseForgetsThePages(t *testing.T) {
	var grower Grower
	var began time.Time
	large := make([]byte, 0, 3*hugeSize)
	small := large[:0:1] // A small buffer of its own would lie on the stack, which Go may move to another page.
	grower.Prepare(began, large)
	grower.Prepare(began.Add(2*forgetAfter), small)
	if len(grower.huge) != 1 {
		t.Errorf("%d pages count as huge, and Go may have given all but one back", len(grower.huge))
	}
}
