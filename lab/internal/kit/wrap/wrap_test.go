package wrap

import (
	"slices"
	"strings"
	"testing"

	"github.com/charmbracelet/x/ansi"
)

func TestARowContinuesBelowItsLastColumn(t *testing.T) {
	got := Lines("ok    short\nFAIL  lost  0  n1 lacks a value, since no message has brought it\n", 46)
	const want = "ok    short\nFAIL  lost  0  n1 lacks a value, since no\n               message has brought it\n"
	if got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestWrappedLinesFitAndKeepTheirWords(t *testing.T) {
	path := "/" + strings.Repeat("folder/", 30)
	text := "FAIL  stable-latency  p50 at most 400ms" + strings.Repeat(" ", 30) + strings.Repeat("read → 値の値 ", 20) + path + " ends\n" + strings.Repeat("a sentence ", 40)
	for width := 21; width < 130; width++ {
		got := Lines(text, width)
		if !slices.Equal(strings.Fields(got), strings.Fields(text)) {
			t.Fatalf("width %d changes the words:\n%s", width, got)
		}
		for line := range strings.SplitSeq(got, "\n") {
			if ansi.StringWidth(line) > width && strings.TrimSpace(line) != path {
				t.Fatalf("width %d: %q is too wide", width, line)
			}
		}
	}
}

func TestOutputForAProgramIsNotWrapped(t *testing.T) {
	var out strings.Builder
	if w := ToTerminal(&out); w != &out {
		t.Errorf("got a %T", w)
	}
}
