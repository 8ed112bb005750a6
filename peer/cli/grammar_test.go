package cli

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"

	"hearsay/peer/cli/internal/progname"
)

// parseWith returns everything that a user sees of a parse.
func parseWith(args []string, options []kong.Option) string {
	var out strings.Builder
	parser := newParser(new(commands), progname.Installed, &out, &out, func(int) {}, options...)
	k, err := parser.Parse(args)
	if err != nil {
		return out.String() + explainUsage(parser.Model, args, err)
	}
	for _, flag := range k.Flags() {
		fmt.Fprintln(&out, flag.Name, flag.Hidden, flag.Envs, flag.Set)
	}
	return out.String() + k.Command()
}

func TestTheGrammarOfOneCommandAnswersLikeTheWhole(t *testing.T) {
	t.Setenv("PEER_ENV_FILE", "none") // Otherwise doctor reads the settings of this machine's service.
	tails := []string{"", "--help", "--version", "--json", "--jsno", "--mqtt x", "--via", "word", "send", "--via ann status", "--json check", "check --help"}
	for _, command := range wholeGrammar().Children {
		for _, tail := range tails {
			args := strings.Fields(command.Name + " " + tail)
			if got, want := parseWith(args, onlyNamedCommand(args)), parseWith(args, nil); got != want {
				t.Errorf("%q with its own grammar:\n%s\nwith the whole grammar:\n%s", args, got, want)
			}
		}
	}
}

func TestACommandBuildsOnlyItsOwnGrammar(t *testing.T) {
	all := wholeGrammar().Children
	for _, command := range all {
		want := 1
		if slices.Contains(needWholeGrammar, command.Name) {
			want = len(all)
		}
		parser := newParser(new(commands), progname.Installed, nil, nil, func(int) {}, onlyNamedCommand([]string{command.Name})...)
		if got := len(parser.Model.Children); got != want {
			t.Errorf("%s builds %d commands, want %d", command.Name, got, want)
		}
	}
}

func TestACommandKnowsTheVariablesOfTheOthers(t *testing.T) {
	t.Setenv("PEER_RETAIN_BYTES", "1GiB")
	t.Setenv("PEER_MQTT_PASWORDS", "passwords")
	var errs strings.Builder
	MainAs(progname.Installed, []string{"keygen"}, nil, new(strings.Builder), &errs)
	want := `hearsay: the variable "PEER_MQTT_PASWORDS" is unknown, and is ignored; did you mean PEER_MQTT_PASSWORDS?` + "\n"
	if errs.String() != want {
		t.Errorf("keygen says %q, want %q", errs.String(), want)
	}
}
