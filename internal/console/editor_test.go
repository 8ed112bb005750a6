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

// typeKeys returns the lines that were entered, and whether the input has ended. Each | ends a read.
func typeKeys(e *editor, keys string) (lines []string, ended bool) {
	for _, b := range []byte(keys) {
		if b == '|' {
			e.decoder.pause()
			continue
		}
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
		"each kind of line end counts once":     {"a\nb\rc\r\n\n", []string{"a", "b", "c", ""}},
		"backspace erases a whole character":    {"né€\x7f\x08o\n", []string{"no"}},
		"arrows move over whole characters":     {"é€\x1b[D\x1bOD\x1b[C-\n", []string{"é-€"}},
		"the cursor stops at both ends":         {"\x7f\x1b[Da\x1b[C\x1b[3~b\n", []string{"ab"}},
		"home, delete and end":                  {"xbc\x1b[H\x1b[3~a\x05d\n", []string{"abcd"}},
		"Ctrl+W erases a word":                  {"one two  \x17three\n", []string{"one three"}},
		"Ctrl+U erases up to the cursor":        {"one two\x1b[D\x15n\n", []string{"no"}},
		"unknown keys are ignored":              {"a\x1b[15~\x1b[1;5A\x1bOPb\n", []string{"ab"}},
		"Escape alone swallows nothing":         {"a\x1b|b\x1b\n\x1b[\n", []string{"ab", ""}},
		"tabs and other encodings are kept":     {"a\tb\xe9\n", []string{"a\tb\xe9"}},
		"a sequence may be split":               {"b\x1b|[|Da\n", []string{"ab"}},
		"unbound Ctrl and Alt keys are ignored": {"a\x00\x07\x12\x1f\x1bx\x1b.b\n", []string{"ab"}},
		"Ctrl+L keeps the line":                 {"a\x0cb\n", []string{"ab"}},
		"Ctrl+B, F and K":                       {"abcd\x02\x02\x02\x06\x0b\n", []string{"ab"}},
		"Alt+B and F move over words":           {"a né/b \x1bb\x1bb(\x1bf)\x1bf\x1bf.\n", []string{"a (né)/b ."}},
		"Up stops at the oldest line":           {"a\nb\n\x1b[A\x1b[A\x1b[A!\n", []string{"a", "b", "a!"}},
		"Up skips empty and repeated lines":     {"a\nb\nb\n\n\x10\x10\n", []string{"a", "b", "b", "", "a"}},
		"Down returns to the unfinished line":   {"a\nb\x1b[A\x1b[B\x1b[Bc\n", []string{"a", "bc"}},
		"an edit leaves the earlier line alone": {"a\n\x10\x7fb\n\x10\x10\n", []string{"a", "b", "a"}},
		"one Ctrl+D in a line changes nothing":  {"a\x04b\x04\n", []string{"ab"}},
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
	if got, _ := typeKeys(&editor{}, strings.Repeat("x", MaxLine+9)+"\nnext\n"); len(got[0]) != MaxLine || got[1] != "next" {
		t.Errorf("the lines have %d bytes, and %q", len(got[0]), got[1])
	}
}

func TestTheHistoryIsBounded(t *testing.T) {
	var e editor
	typeKeys(&e, strings.Repeat("a\nb\n", maxRecalled))
	if got := len(e.history.lines); got != maxRecalled {
		t.Errorf("it has %d short lines", got)
	}
	typeKeys(&e, strings.Repeat("x", maxRecalledBytes-1)+"\n")
	if got := len(e.history.lines); got != 2 {
		t.Errorf("it has %d lines, want the long one and one more", got)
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
	keys := []string{"a", " ", "語", "é", "\t", "\xff", "\x7f", "\x17", "\x15", "\x01", "\x05", "\x1b[D", "\x1b[C", "\x1b[3~", "\x1b",
		"\x1bb", "\x1bf", "\x0b", "\x10", "\x0e", "\n"}
	rapid.Check(t, func(t *rapid.T) {
		var e editor
		typeKeys(&e, strings.Join(rapid.SliceOf(rapid.SampledFrom(keys)).Draw(t, "keys"), ""))
		columns := rapid.IntRange(1, 20).Draw(t, "columns")
		if row, _ := e.view(columns, showTabs); columnsOf(row) > max(columns-1, len(prompt)) {
			t.Fatalf("%q does not fit %d columns", row, columns)
		}
	})
}
