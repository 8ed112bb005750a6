package console

import (
	"bytes"
	"slices"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/width"
)

const (
	prompt = "> "
	// scrolledPrompt replaces the prompt while the beginning of the line is out of view.
	scrolledPrompt = "< "
	// MaxLine limits the line, and further text is ignored. A message is much smaller, so the peer refuses such a line with an error.
	MaxLine = 1 << 20
	// emojiSelector makes the character before it two columns wide.
	emojiSelector = '\ufe0f'
)

// editor is the line that is being typed. It does no I/O. The zero value is an empty line.
type editor struct {
	decoder decoder
	history history
	line    []byte // The line need not be valid UTF-8.
	cursor  int    // cursor is an offset in line.
	ending  bool   // The last key was Ctrl+D.
}

// press applies one byte of input, and returns the key that it completes. As in a terminal's own editor, Ctrl+D ends the input
// on an empty line, or when it is pressed twice.
func (e *editor) press(b byte) key {
	k := e.decoder.decode(b)
	repeated := e.ending
	e.ending = k == keyEndInput
	switch k {
	case keyText:
		if len(e.line) < MaxLine {
			e.line = slices.Insert(e.line, e.cursor, b)
			e.cursor++
		}
	case keyEndInput:
		if len(e.line) > 0 && !repeated {
			return keyNone
		}
	case keyLeft:
		e.cursor = e.before(e.cursor)
	case keyRight:
		e.cursor = e.after(e.cursor)
	case keyHome:
		e.cursor = 0
	case keyEnd:
		e.cursor = len(e.line)
	case keyBackspace:
		e.erase(e.before(e.cursor), e.cursor)
	case keyDelete:
		e.erase(e.cursor, e.after(e.cursor))
	case keyEraseWord:
		toWordEnd := bytes.TrimRight(e.line[:e.cursor], " \t")
		e.erase(bytes.LastIndexAny(toWordEnd, " \t")+1, e.cursor)
	case keyEraseLine:
		e.erase(0, e.cursor)
	case keyEraseRest:
		e.erase(e.cursor, len(e.line))
	case keyWordLeft:
		toWordEnd := bytes.TrimRightFunc(e.line[:e.cursor], separatesWords)
		e.cursor = len(bytes.TrimRightFunc(toWordEnd, isInWord))
	case keyWordRight:
		fromWord := bytes.TrimLeftFunc(e.line[e.cursor:], separatesWords)
		e.cursor = len(e.line) - len(bytes.TrimLeftFunc(fromWord, isInWord))
	case keyUp:
		e.recall(1)
	case keyDown:
		e.recall(-1)
	}
	return k
}

// take returns the line, and begins a new one.
func (e *editor) take() []byte {
	line := e.line
	e.history.add(line)
	e.line = nil
	e.cursor = 0
	return line
}

func (e *editor) recall(steps int) {
	e.line = e.history.recall(steps, e.line)
	e.cursor = len(e.line)
}

// isInWord defines the words that the cursor moves over, as a shell does.
func isInWord(r rune) bool { return unicode.In(r, unicode.Letter, unicode.Number, unicode.Mark) }

func separatesWords(r rune) bool { return !isInWord(r) }

func (e *editor) erase(from, to int) {
	e.line = slices.Delete(e.line, from, to)
	e.cursor = from
}

// before returns the offset of the character before an offset, and after that of the next character. Both stop at the line's ends.
func (e *editor) before(offset int) int {
	_, size := utf8.DecodeLastRune(e.line[:offset])
	return offset - size
}

func (e *editor) after(offset int) int {
	_, size := utf8.DecodeRune(e.line[offset:])
	return offset + size
}

// view returns the prompt and as much of the line around the cursor as fits one row. The cursor stands after row[:toCursor].
// A long line scrolls sideways, because one row can be erased at any size of the window, and without a risk to the output above.
func (e *editor) view(columns int, escape Escape) (row []byte, toCursor int) {
	room := columns - len(prompt) - 1 // The last column is for the cursor.
	fits := func(from, to int) bool {
		need := columnsOf(escape(nil, e.line[from:to]))
		if need > room {
			return false
		}
		room -= need
		return true
	}
	first := e.cursor
	for first > 0 && fits(e.before(first), first) {
		first = e.before(first)
	}
	end := e.cursor
	for end < len(e.line) && fits(end, e.after(end)) {
		end = e.after(end)
	}
	row = []byte(prompt)
	if first > 0 {
		row = []byte(scrolledPrompt)
	}
	row = escape(row, e.line[first:e.cursor])
	toCursor = len(row)
	return escape(row, e.line[e.cursor:end]), toCursor
}

// columnsOf estimates the width of text on a terminal.
func columnsOf(text []byte) (columns int) {
	for _, r := range string(text) {
		kind := width.LookupRune(r).Kind()
		switch {
		case r != emojiSelector && unicode.In(r, unicode.Mn, unicode.Me, unicode.Cf):
		case kind == width.EastAsianWide || kind == width.EastAsianFullwidth:
			columns += 2
		default:
			columns++
		}
	}
	return columns
}
