package machine

import (
	"fmt"
	"strings"
	"testing"
)

func TestMemory(t *testing.T) {
	if n := Resident(); n < 1<<20 || n > 1<<40 {
		t.Errorf("this process takes %d bytes", n)
	}
	available, err := availableMemory()
	if err != nil || available <= 0 {
		t.Fatalf("%d bytes are available, %v", available, err)
	}
	most := available / PeerBytes
	if err := Enough(int(most/2), 0, 0, 1); err != nil {
		t.Errorf("half of what fits: %v", err)
	}
	if err := Enough(int(2*most), 0, 0, 1); err == nil || !strings.Contains(err.Error(), "at most --peers") {
		t.Errorf("twice what fits: %v", err)
	}
	// What is too much is told in the words in which it was asked for.
	half := int(most * 3 / 4)
	for _, test := range []struct {
		siphoners, together int
		want                string
	}{
		{half, 1, fmt.Sprintf("--peers %d and --unreachable %d: they", half, half)},
		{0, 2, fmt.Sprintf("--peers %d in each of 2 runs side by side (--parallel): they", half)},
	} {
		if err := Enough(half, test.siphoners, 0, test.together); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%v, want %q", err, test.want)
		}
	}
}
