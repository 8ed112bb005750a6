package access

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// byteOrderMark begins a later line if files from Windows were concatenated. Decoding removes only the first one.
const byteOrderMark = "\ufeff"

// trimLine removes a byte order mark and surrounding whitespace from a line.
func trimLine(line string) string {
	return strings.Trim(strings.TrimPrefix(line, byteOrderMark), blanks+"\n")
}

// checkText rejects a file whose encoding or line endings would make it parse differently from how it looks in an editor.
func checkText(text string) error {
	for i, line := range strings.Split(text, "\n") {
		switch line = trimLine(line); {
		case strings.Contains(line, "\x00"):
			return fmt.Errorf("line %d has a NUL character, as UTF-16 has: save the file as UTF-8", i+1)
		case strings.Contains(line, "\r"):
			return fmt.Errorf("line %d has a carriage return without a line feed: save the file with LF or CRLF", i+1)
		case !utf8.ValidString(line) && line[0] != '#':
			return fmt.Errorf("line %d is not UTF-8: save the file as UTF-8", i+1)
		}
	}
	return nil
}

// checkRule rejects a `topic` or `pattern` line that would grant more access than it seems to, or more than Mosquitto grants.
// rule is the line without its first word.
func checkRule(line, rule string) error {
	afterDeny, denies := strings.CutPrefix(strings.TrimLeftFunc(rule, isHidden), "deny")
	if first, _ := utf8.DecodeRuneInString(afterDeny); denies && (afterDeny == "" || unicode.IsSpace(first) || isHidden(first)) {
		return checkDenial(rule, strings.TrimLeft(afterDeny, blanks))
	}
	// Mosquitto rejects a file with a tab after the first word. It treats a later tab as part of the filter.
	words := strings.FieldsFunc(line, func(r rune) bool { return r == ' ' })
	if len(words) == 2 && !strings.ContainsAny(words[0], blanks) && strings.ContainsAny(words[1], blanks) {
		return errors.New("to Mosquitto its tab is part of the filter, so that it grants nothing: write a space")
	}
	return nil
}

func checkDenial(rule, filter string) error {
	const (
		nothing = "so it would not deny what it seems to"
		orPlus  = "if a topic has that, write + for its level"
	)
	first, _ := utf8.DecodeRuneInString(filter)
	last, _ := utf8.DecodeLastRuneInString(filter)
	if at := strings.IndexFunc(rule, isHidden); at >= 0 {
		hidden, _ := utf8.DecodeRuneInString(rule[at:])
		return fmt.Errorf("it has the invisible character %U, %s: type the line again; %s", hidden, nothing, orPlus)
	}
	switch {
	case filter == "":
		return errors.New("it denies nothing: write a filter after deny")
	case isQuote(first) && isQuote(last):
		return fmt.Errorf("its quotes count as part of the filter, %s: remove them; %s", nothing, orPlus)
	case strings.Contains(filter, " ;") || strings.Contains(filter, " //"):
		return fmt.Errorf("its comment counts as part of the filter, %s: move that to a line that begins with #; %s", nothing, orPlus)
	}
	return nil
}

// A Doubt describes a line that Mosquitto also accepts, but that does not mean what it seems to mean.
type Doubt struct {
	Line         int
	Text, Remedy string
}

// doubtOf checks a user name or a filter for an accidental comment or quotes. The argument what is "name" or "filter".
func doubtOf(number int, what, text string) (_ Doubt, found bool) {
	first, _ := utf8.DecodeRuneInString(text)
	last, _ := utf8.DecodeLastRuneInString(text)
	isComment := func(word string) bool { return word[0] == '#' || word[0] == ';' || strings.HasPrefix(word, "//") }
	switch words := strings.Fields(text); {
	case len(words) > 1 && slices.ContainsFunc(words[1:], isComment):
		return Doubt{number, "its comment counts as part of the " + what, "move that to a line that begins with #"}, true
	case isQuote(first) && isQuote(last):
		return Doubt{number, "its quotes count as part of the " + what, "remove them"}, true
	}
	return Doubt{}, false
}

// isHidden reports whether r is a non-ASCII character that is invisible or looks like a space.
func isHidden(r rune) bool {
	return r >= utf8.RuneSelf && (unicode.IsSpace(r) || unicode.Is(unicode.Cf, r))
}

func isQuote(r rune) bool { return r == '`' || unicode.Is(unicode.Quotation_Mark, r) }
