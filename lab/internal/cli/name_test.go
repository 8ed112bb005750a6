package cli

import (
	"strings"
	"testing"

	"github.com/alecthomas/kong"
)

func TestSuggestedCommandsUseTheNameOfTheCall(t *testing.T) {
	app := &kong.Application{Node: &kong.Node{Children: []*kong.Node{{Name: "up"}, {Name: "run"}}}}
	for text, want := range map[string]string{
		"no lab is running: start one with `lab up`": "no lab is running: start one with `hearsay-lab up`",
		"lab --help lists them (lab up --help too)":  "hearsay-lab --help lists them (hearsay-lab up --help too)",
		"bring the lab up":                           "bring the lab up",
		"go run ./lab up":                            "go run ./lab up",
		"my lab run holds no run":                    "my lab run holds no run",
	} {
		if got := withName(text, "hearsay-lab", app, []string{"report", "my lab run"}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestADigitAfterAShortFlagIsBadUsage(t *testing.T) {
	var output strings.Builder
	code := run(t.Context(), []string{"-h5"}, streams{strings.NewReader(""), &output, &output})
	if want := "lab: there is no flag -5: lab --help lists them\n"; code != 2 || output.String() != want {
		t.Errorf("exit %d, %q, want 2 and %q", code, output.String(), want)
	}
}

func TestCompletionFollowsSubcommands(t *testing.T) {
	var output strings.Builder
	code := run(t.Context(), []string{"__complete", "sim", "check", "--seed"}, streams{strings.NewReader(""), &output, &output})
	if code != 0 || !strings.Contains(output.String(), "--seeds\n") {
		t.Errorf("exit %d, %q, want --seeds", code, output.String())
	}
}
