package doctor

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

func TestTheManualHasEveryCause(t *testing.T) {
	source, err := os.ReadFile("finding.go")
	if err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile("../../../docs/reference/troubleshooting.md")
	if err != nil {
		t.Fatal(err)
	}
	declared := regexp.MustCompile(`Cause = "(.+)"`).FindAllStringSubmatch(string(source), -1)
	if len(declared) == 0 {
		t.Fatal("this test no longer sees the causes")
	}
	for _, cause := range declared {
		if !strings.Contains(string(page), "\n| `"+cause[1]+"` |") {
			t.Errorf("docs/reference/troubleshooting.md has no row for %s", cause[1])
		}
	}
}
