package cli

import (
	"strings"
	"testing"
)

func TestAnUnknownScenarioGetsASuggestionOrTheNamesThatFit(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]string{
		"challange-1": "did you mean challenge-1?",
		"challenge-3": "did you mean challenge-3a or challenge-3b or challenge-3c or challenge-3d or challenge-3e?",
		"3b":          "did you mean challenge-3b?",
		"chrun":       "did you mean churn?",
		"kafka":       "churn, ",
	} {
		if _, err := loadScenario(name, false); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", name, err, want)
		}
	}
	if got := otherNames("chrun", true); strings.Contains(got, "churn") || !strings.Contains(got, "challenge-4") {
		t.Errorf("with --node: %s", got)
	}
}

func TestTheListOfScenariosHasShortLines(t *testing.T) {
	got := otherNames("nosuch", false)
	for line := range strings.Lines(got) {
		if len(line) > 80 {
			t.Errorf("this line is too long: %s", line)
		}
	}
	if !strings.Contains(got, "blackout") || !strings.Contains(got, "challenge-6c") {
		t.Error(got)
	}
}
