package textinput

import (
	"io"
	"strings"
	"testing"

	"hearsay/internal/testkit"
)

// unreadable fails the test of an input that must not be waited for.
type unreadable struct{ t *testing.T }

func (u unreadable) Read([]byte) (int, error) {
	u.t.Error("it waits for more input")
	return 0, io.EOF
}

func TestOneReadTakesTheTextThatHasArrivedAndWaitsForNoMore(t *testing.T) {
	for _, lines := range []int{1, 5000} {
		for form, data := range testkit.SavedForms(strings.Repeat("a\n", lines)) {
			r := NewBulkReader(io.MultiReader(strings.NewReader(data), unreadable{t}), 64<<10)
			_, err := r.Peek(1)
			text, _ := r.Peek(r.Buffered())
			if got := strings.Count(string(text), "\n"); err != nil || got != lines {
				t.Errorf("%s: one read takes %d of %d lines (%v)", form, got, lines, err)
			}
		}
	}
}
