package scenario

import (
	"bytes"
	"regexp"
)

var tabInIndent = regexp.MustCompile(`(?m)^[ -]*\t`)

// misplacedTab returns the first line with a tab in its indentation, if tabs are the cause of a YAML error, and otherwise 0.
// The parser often names another line, and not the tab.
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
