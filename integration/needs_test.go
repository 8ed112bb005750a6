package integration_test

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

// A stock runner of GitHub sets CI, so a test fails there if its need is not met. Its user is not
// root and gets no network namespace, and only Go and Docker are sure to be installed.
func TestThisPackageNeedsOnlyGoAndDocker(t *testing.T) {
	need := regexp.MustCompile(`testkit\.(Need\w+|Isolate\w*|InNewNetwork)\(.*`)
	docker := regexp.MustCompile(`NeedTool\(t, "docker"`)
	files, err := filepath.Glob("*.go")
	must(t, "list the tests", err)
	for _, file := range files {
		source, err := os.ReadFile(file)
		must(t, "read a test", err)
		for _, call := range need.FindAll(source, -1) {
			if !docker.Match(call) {
				t.Errorf("%s calls %s: move that test to a package such as ./integration/nodocker", file, call)
			}
		}
	}
}
