// Package paste puts users' text into the commands that remedies suggest, so that a POSIX shell gets that text and runs none of it.
package paste

import (
	"regexp"
	"strings"
)

var (
	// harmless matches a word that needs no quotes, and is no flag.
	harmless = regexp.MustCompile(`^\w[\w./:@-]*$`)
	// quotable matches a word that is no flag, and that no log, table or page escapes. It has no backtick, which would end the command.
	quotable = regexp.MustCompile("^[^-'\"`\\\\\\pC][^'\"`\\\\\\pC]*$")
)

// Option returns a flag with any text as its value.
func Option(flag, text string) string {
	if harmless.MatchString(text) {
		return flag + " " + text
	}
	return flag + "='" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

// Word returns a text as one argument of a command that stands between backticks in a sentence. It returns the placeholder for a
// text that would not reach the shell unchanged.
func Word(text, placeholder string) string {
	switch {
	case harmless.MatchString(text):
		return text
	case quotable.MatchString(text):
		return "'" + text + "'"
	}
	return placeholder
}
