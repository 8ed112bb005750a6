package textinput

import (
	"bufio"
	"strings"
	"testing"

	"hearsay/internal/core/wire"
)

func TestReadLine(t *testing.T) {
	long := strings.Repeat("y", wire.MaxBody)
	in := "one\n\r\n\ntwo\r\n" + long + "\n" + long + "y\n" + long + "\r\nend"
	r := bufio.NewReaderSize(strings.NewReader(in), 64<<10)
	for i, want := range []struct {
		line string
		size int
	}{{"one", 3}, {"", 0}, {"", 0}, {"two", 3}, {long, wire.MaxBody}, {"", wire.MaxBody + 1}, {long, wire.MaxBody}, {"end", 3}} {
		line, size, err := ReadLine(r)
		if size != want.size || size <= wire.MaxBody && string(line) != want.line {
			t.Errorf("line %d: %d bytes %.10q (%v), want %d bytes %.10q", i, size, line, err, want.size, want.line)
		}
	}
}
