// Package wrap breaks long lines at spaces, so that they fit a terminal.
package wrap

import (
	"io"
	"os"
	"strings"

	"github.com/charmbracelet/x/ansi"
	"golang.org/x/term"
)

const (
	// minColumn is the minimum width of a table's last column for its text to wrap within that column.
	minColumn = 30
	// rowIndent is the indentation of the continuation lines of a table row whose last column is narrower than
	// minColumn. sentenceIndent is the indentation of all other continuation lines.
	rowIndent      = 6
	sentenceIndent = 2
)

// ToTerminal returns a writer that wraps lines to the width of w. Each write must consist of whole lines. If w is no terminal, it
// returns w, so that a program that reads the output finds each fact on one line.
func ToTerminal(w io.Writer) io.Writer {
	if file, ok := w.(*os.File); ok && term.IsTerminal(int(file.Fd())) {
		return terminal{file}
	}
	return w
}

type terminal struct{ file *os.File }

func (t terminal) Write(text []byte) (int, error) {
	width, _, err := term.GetSize(int(t.file.Fd()))
	if err != nil || width <= rowIndent {
		return t.file.Write(text)
	}
	if _, err := t.file.WriteString(Lines(string(text), width)); err != nil {
		return 0, err
	}
	return len(text), nil
}

// Lines wraps each line of a text. A word that is too long, such as a path, stays whole.
func Lines(text string, width int) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		if ansi.StringWidth(line) > width {
			lines[i] = wrapLine(line, width)
		}
	}
	return strings.Join(lines, "\n")
}

func wrapLine(line string, width int) string {
	indent := indentOf(line, width)
	words := strings.Split(line, " ")
	var b strings.Builder
	b.WriteString(words[0])
	used := ansi.StringWidth(words[0])
	for _, word := range words[1:] {
		needs := ansi.StringWidth(word)
		if used+1+needs <= width {
			b.WriteString(" " + word)
			used += 1 + needs
		} else if word != "" {
			b.WriteString("\n" + strings.Repeat(" ", indent) + word)
			used = indent + needs
		}
	}
	return b.String()
}

// indentOf returns the indentation for the continuation lines of a wrapped line. A line with two consecutive spaces
// counts as a table row, and continues under its last column if there is room.
func indentOf(line string, width int) int {
	gap := strings.LastIndex(ansi.Truncate(line, width, ""), "  ")
	if gap < 0 {
		return sentenceIndent
	}
	if column := ansi.StringWidth(line[:gap]) + 2; width-column >= minColumn {
		return column
	}
	return rowIndent
}
