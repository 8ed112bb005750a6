package cmdflag

import (
	"math"
	"testing"
)

func TestByteSize(t *testing.T) {
	for text, want := range map[string]int64{"64MiB": 64 << 20, "1KiB": 1024, "7": 7, "1.5MiB": 3 << 19, "1 MiB": 1 << 20, "64mb": 64e6, "2GiB": 2 << 30} {
		if want > math.MaxInt {
			continue // a 32-bit processor
		}
		var b ByteSize
		if err := b.UnmarshalText([]byte(text)); err != nil || int64(b) != want {
			t.Errorf("%s is %d (%v), want %d", text, b, err, want)
		}
	}
	for _, text := range []string{"", "MiB", "-1", "2TiB", "9999999GiB", "1x"} {
		var b ByteSize
		if err := b.UnmarshalText([]byte(text)); err == nil {
			t.Errorf("%q is taken for %d", text, b)
		}
	}
}
