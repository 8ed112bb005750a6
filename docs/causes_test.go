package docs

import (
	"strings"
	"testing"
)

// codeOf returns the source of the packages beneath the folders, without their tests.
func codeOf(t *testing.T, folders ...string) string {
	var code strings.Builder
	for _, name := range files(t, ".go", folders...) {
		if !strings.HasSuffix(name, "_test.go") {
			code.WriteString(read(t, name))
		}
	}
	return code.String()
}

// The doctor declares its causes as constants. A running peer also has causes that are literals.
func TestTheTroubleshootingPageHasARowForEveryCause(t *testing.T) {
	page := read(t, "docs/reference/troubleshooting.md")
	peer := codeOf(t, "peer/node", "peer/mqtt", "peer/internal")
	for what, causes := range map[string][]string{
		"the doctor": matches(`Cause = "(.+)"`, codeOf(t, "internal/core/doctor")),
		"a warning":  matches(`(?:Cause: +|RetentionShort = )"([a-z-]+)"`, peer),
		"the log":    matches(`"cause", "([a-z-]+)"`, peer),
	} {
		if len(causes) == 0 {
			t.Errorf("this test no longer sees the causes of %s", what)
		}
		for _, cause := range causes {
			if !strings.Contains(page, "\n| `"+cause+"` |") {
				t.Errorf("the page has no row for %s, a cause of %s", cause, what)
			}
		}
	}
}
