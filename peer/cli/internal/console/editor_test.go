package console

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// showTabs is an Escape for the one control character that these tests display.
func showTabs(dst, text []byte) []byte {
	return append(dst, strings.ReplaceAll(string(text), "\t", `\t`)...)
}

// typeKeys returns the lines that were entered, and whether the input has ended.
func typeKeys(e *editor, keys string) (lines []string, ended bool) {
	for _, b := range []byte(keys) {
		switch e.press(b) {
		case keyEnter:
			lines = append(lines, string(e.take()))
		case keyEndInput:
			ended = true
		}
	}
	return lines, ended
}

func TestKeysEditTheLine(t *testing.T) {
	for name, test := range map[string]struct {
		keys string
		want []string
	}{
		"each kind of line end counts once":    {"a\nb\rc\r\n\n", []string{"a", "b", "c", ""}},
		"backspace erases a whole character":   {"né€\x7f\x08o\n", []string{"no"}},
		"arrows move over whole characters":    {"é€\x1b[D\x1bOD\x1b[C-\n", []string{"é-€"}},
		"the cursor stops at both ends":        {"\x7f\x1b[Da\x1b[C\x1b[3~b\n", []string{"ab"}},
		"home, delete and end":                 {"xbc\x1b[H\x1b[3~a\x05d\n", []string{"abcd"}},
		"Ctrl+W erases a word":                 {"one two  \x17three\n", []string{"one three"}},
		"Ctrl+U erases up to the cursor":       {"one two\x1b[D\x15n\n", []string{"no"}},
		"unknown keys are ignored":             {"a\x1b[15~\x1b[1;5A\x1bOPb\n", []string{"ab"}},
		"Escape alone swallows nothing":        {"a\x1bb\x1b\n\x1b[\n", []string{"ab", ""}},
		"tabs and other encodings are kept":    {"a\tb\xe9\x07\n", []string{"a\tb\xe9\x07"}},
		"one Ctrl+D in a line changes nothing": {"a\x04b\x04\n", []string{"ab"}},
	} {
		if got, ended := typeKeys(&editor{}, test.keys); ended || !slices.Equal(got, test.want) {
			t.Errorf("%s: got %q (ended: %v), want %q", name, got, ended, test.want)
		}
	}
}

func TestCtrlDEndsAnEmptyLineOrWhenRepeated(t *testing.T) {
	for _, keys := range []string{"\x04", "a\n\x04", "a\x7f\x04", "a\x04\x04"} {
		if _, ended := typeKeys(&editor{}, keys); !ended {
			t.Errorf("%q does not end the input", keys)
		}
	}
}

func TestTheLineIsBounded(t *testing.T) {
	if got, _ := typeKeys(&editor{}, strings.Repeat("x", maxLine+9)+"\nnext\n"); len(got[0]) != maxLine || got[1] != "next" {
		t.Errorf("the lines have %d bytes, and %q", len(got[0]), got[1])
	}
}

func TestALongLineScrollsWithTheCursor(t *testing.T) {
	for keys, want := range map[string]string{
		"abc\x1b[D":       "> ab|c",
		"0123456789":      "< 3456789|",
		"0123456789\x01":  "> |0123456",
		"日本語日本語":          "< 日本語|",
		"a\t\t\t\t\x1b[D": `> a\t\t\t|`,
	} {
		var e editor
		typeKeys(&e, keys)
		row, toCursor := e.view(10, showTabs)
		if got := string(row[:toCursor]) + "|" + string(row[toCursor:]); got != want {
			t.Errorf("%q is shown as %q, want %q", keys, got, want)
		}
	}
}

func TestTheRowFitsWhateverIsTyped(t *testing.T) {
	keys := []string{"a", " ", "語", "é", "\t", "\xff", "\x7f", "\x17", "\x15", "\x01", "\x05", "\x1b[D", "\x1b[C", "\x1b[3~", "\x1b"}
	rapid.Check(t, func(t *rapid.T) {
		var e editor
		typeKeys(&e, strings.Join(rapid.SliceOf(rapid.SampledFrom(keys)).Draw(t, "keys"), ""))
		columns := rapid.IntRange(1, 20).Draw(t, "columns")
		if row, _ := e.view(columns, showTabs); columnsOf(row) > max(columns-1, len(prompt)) {
			t.Fatalf("%q does not fit %d columns", row, columns)
		}
	})
}
