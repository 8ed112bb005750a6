package control

import (
	"os"
	"strings"
	"testing"
)

func TestTheManualNamesTheProbeOnceAndDoesNotSendIt(t *testing.T) {
	manual, err := os.ReadFile("../../../docs/lab.md")
	if err != nil {
		t.Fatal(err)
	}
	before, probes, _ := strings.Cut(string(manual), "### Probes")
	if strings.Contains(before, probeText) || strings.Count(probes, probeText) != 1 {
		t.Errorf("docs/lab.md must have %q once, under Probes: in an example, readers take the lab's message for their own", probeText)
	}
}
