package scenario

import (
	"bytes"
	"regexp"
	"sort"
)

// syntaxError is an error of the YAML parser.
type syntaxError struct{ error }

// failSyntax reports an error of the YAML parser at the line that caused it.
func (r *reader) failSyntax(source []byte, cause error) {
	if tab := misplacedTab(source, cause); tab > 0 {
		r.fail(tab, "the line is indented with a tab", "YAML allows only spaces there")
		return
	}
	_, what := place(cause)
	r.fail(faultyLine(source, cause), "this is not valid YAML: "+what, "check the indentation and the brackets, and quote text that has a colon")
}

// faultyLine returns the number of the line that causes the given YAML error. It finds the shortest beginning of the file that
// has the same error, because the parser itself names the line before the enclosing list or mapping.
func faultyLine(source []byte, cause error) int {
	lines := bytes.SplitAfter(source, []byte("\n"))
	return 1 + sort.Search(len(lines)-1, func(last int) bool {
		_, err := document(bytes.Join(lines[:last+1], nil))
		return err != nil && err.Error() == cause.Error()
	})
}

var tabInIndent = regexp.MustCompile(`(?m)^[ -]*\t`)

// misplacedTab returns the number of the first line with a tab in its indentation, if tabs caused the given YAML error.
// Otherwise it returns 0. The YAML parser's own error often points at a different line, and does not mention tabs.
func misplacedTab(source []byte, cause error) (line int) {
	at := tabInIndent.FindIndex(source)
	if at == nil {
		return 0
	}
	_, err := document(bytes.ReplaceAll(source, []byte("\t"), []byte("  ")))
	if err != nil && err.Error() == cause.Error() {
		return 0
	}
	return 1 + bytes.Count(source[:at[0]], []byte("\n"))
}
