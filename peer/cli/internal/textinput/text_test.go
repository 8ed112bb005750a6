package textinput

import (
	"io"
	"strings"
	"testing"
)

// unreadable fails the test of an input that must not be waited for.
type unreadable struct{ t *testing.T }

func (u unreadable) Read([]byte) (int, error) {
	u.t.Error("it waits for more input")
	return 0, io.EOF
}

func TestShortFirstLineIsNotHeldBack(t *testing.T) {
	for _, line := range []string{"\n", "a\n", "\xef\n", "\xff\n"} {
		got := make([]byte, len(line))
		_, err := io.ReadFull(DecodeText(io.MultiReader(strings.NewReader(line), unreadable{t})), got)
		if err != nil || string(got) != line {
			t.Errorf("%q is read as %q (%v)", line, got, err)
		}
	}
}
