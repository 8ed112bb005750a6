package cli

import (
	"io"
	"reflect"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"hearsay/peer/cli/internal/progname"
)

// needWholeGrammar lists the commands that refer to others: run is the default command, and the help
// and the report of doctor name the flags and variables of run.
var needWholeGrammar = []string{"run", "doctor"}

// onlyNamedCommand returns the options that leave all commands out of the grammar, except the one
// with which args begin. Building all of them would be half the processor time of a short command.
// It returns no options if args need the whole grammar.
func onlyNamedCommand(args []string) []kong.Option {
	if len(args) == 0 || slices.Contains(needWholeGrammar, args[0]) {
		return nil
	}
	var others []string
	named := false
	for field := range reflect.TypeFor[commands]().Fields() {
		_, isCommand := field.Tag.Lookup("cmd")
		switch {
		case !isCommand:
		case strings.ToLower(field.Name) == args[0]:
			named = true
		default:
			others = append(others, field.Name)
		}
	}
	if !named {
		return nil
	}
	return []kong.Option{kong.IgnoreFields(`^commands\.(` + strings.Join(others, "|") + `)$`)}
}

// wholeGrammar returns the grammar of all commands.
func wholeGrammar() *kong.Application {
	return newParser(new(commands), progname.Usual, io.Discard, io.Discard, func(int) {}).Model
}
