package scenario

import (
	"bytes"
	"regexp"
)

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
