package tracelabel

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// maxTitleRunes is how much of a payload fits into a row of Jaeger's timeline.
const maxTitleRunes = 32

// Excerpt returns the first bytes of a payload of that size as valid UTF-8, without which a
// collector refuses the whole batch. It leaves out a character that the cut has split. Invalid
// bytes, and control characters other than white space, become U+FFFD.
func Excerpt(first []byte, size int) string {
	first = first[:min(len(first), size)]
	var text strings.Builder
	for rest := first; len(rest) > 0; {
		if size > len(first) && !utf8.FullRune(rest) {
			break
		}
		r, n := utf8.DecodeRune(rest)
		if unicode.IsControl(r) && !unicode.IsSpace(r) {
			r = utf8.RuneError
		}
		text.WriteRune(r)
		rest = rest[n:]
	}
	return text.String()
}

// Title returns the name of the span above the publish span. Its other arguments are those of
// Excerpt. The prefix keeps a person's text from equalling the name of another span.
func (s Sender) Title(first []byte, size int) string {
	switch s {
	case Probe:
		return "lab probe"
	case Background:
		return "background traffic"
	}
	return `send "` + firstWords(Excerpt(first, size), size > len(first)) + `"`
}

// firstWords shortens text to one short line. The flag says that text is only the start.
func firstWords(text string, continues bool) string {
	line := []rune(strings.Join(strings.Fields(text), " "))
	if len(line) <= maxTitleRunes && !continues {
		return string(line)
	}
	if len(line) <= maxTitleRunes {
		return string(line) + "…"
	}
	// Cut between two words, unless that loses more than half, as it would with JSON or Chinese.
	end := maxTitleRunes
	for i := maxTitleRunes; i >= maxTitleRunes/2; i-- {
		if line[i] == ' ' {
			end = i
			break
		}
	}
	return string(line[:end]) + "…"
}
