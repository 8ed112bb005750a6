package check

import (
	"os"
	"regexp"
	"strconv"
	"testing"
)

// A Swarm replaces a task that fails its health check. `peer health` itself waits for 15 seconds.
func TestHealthChecksOutlastABusyMachine(t *testing.T) {
	for _, file := range []string{"../../../Dockerfile", "../swarm.yaml"} {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for setting, least := range map[string]int{"timeout": 15, "retries": 5} {
			match := regexp.MustCompile(setting + `(?:=|: )(\d+)`).FindSubmatch(text)
			if match == nil {
				t.Fatalf("%s does not set %s", file, setting)
			}
			if got, _ := strconv.Atoi(string(match[1])); got < least {
				t.Errorf("%s has %s %d, want at least %d", file, setting, got, least)
			}
		}
	}
}
