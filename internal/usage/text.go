package usage

import (
	"io"
	"os"
	"strconv"
	"strings"
	"unicode/utf8"

	"golang.org/x/term"
)

const (
	// defaultWidth is used if the output is no terminal.
	defaultWidth = 80
	// maxTerminalWidth keeps lines readable in a wide window. COLUMNS may exceed it.
	maxTerminalWidth = 110
)

// widthOf returns the number of columns that the help may use.
func widthOf(out io.Writer) int {
	if columns, err := strconv.Atoi(os.Getenv("COLUMNS")); err == nil && columns > 0 {
		return columns
	}
	if file, ok := out.(*os.File); ok {
		if columns, _, err := term.GetSize(int(file.Fd())); err == nil && columns > 0 {
			return min(columns, maxTerminalWidth)
		}
	}
	return defaultWidth
}

// A table has a title, and rows of a term and its meaning.
type table struct {
	title string
	rows  []row
}

type row struct{ term, meaning string }

// text lays a help text out for a terminal of a given width.
type text struct {
	strings.Builder
	width int
}

func (t *text) line(s string) {
	t.WriteString(strings.TrimRight(s, " "))
	t.WriteByte('\n')
}

// paragraph writes an empty line and the sentences, if there are any.
func (t *text) paragraph(sentences string) {
	if sentences != "" {
		t.line("")
		t.wrap("", "", sentences)
	}
}

// wrap fills lines with words. The first line begins with first, and the others with indent.
// A word that is too long for any line gets a line of its own.
func (t *text) wrap(first, indent, words string) {
	line := first
	empty := true
	for word := range strings.FieldsSeq(words) {
		if !empty && utf8.RuneCountInString(line+word) > t.width {
			t.line(line)
			line = indent
		}
		line += word + " "
		empty = false
	}
	t.line(line)
}

// tables writes the tables that have rows, with all meanings in one column. A term that would take
// more than a third of the width gets a line of its own.
func (t *text) tables(tables ...table) {
	const margin = "  "
	termWidth := 0
	for _, list := range tables {
		for _, r := range list.rows {
			if len(r.term) <= t.width/3 {
				termWidth = max(termWidth, len(r.term))
			}
		}
	}
	indent := margin + strings.Repeat(" ", termWidth) + margin
	for _, list := range tables {
		if len(list.rows) > 0 {
			t.line("")
			t.line(list.title + ":")
		}
		for _, r := range list.rows {
			start := margin + r.term
			if len(r.term) > termWidth {
				t.line(start)
				start = ""
			}
			t.wrap(start+indent[len(start):], indent, r.meaning)
		}
	}
}
