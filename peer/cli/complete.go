package cli

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"hearsay/internal/usage"
)

// completeWord is the hidden first argument that asks the program for shell completions. The
// scripts in peer/deploy/package pass it, followed by the words typed so far, as in `hearsay
// __complete send --to`. The last word is the one to complete, and may be empty.
const completeWord = "__complete"

// Complete handles a request for shell completions, and reports whether args were such a request.
// It prints one candidate on each line. If it prints none, the shell completes file names. Both the
// peer and the lab program use it.
func Complete(app *kong.Application, args []string, out io.Writer) bool {
	if len(args) < 2 || args[0] != completeWord {
		return false
	}
	typed := args[1 : len(args)-1]
	partial := args[len(args)-1]
	for _, word := range candidates(app.Node, typed, partial) {
		if strings.HasPrefix(word, partial) {
			_, _ = fmt.Fprintln(out, word) // an error only means that the shell has stopped reading
		}
	}
	return true
}

// candidates returns the words that may follow the typed ones.
func candidates(command *kong.Node, typed []string, partial string) []string {
	var awaitsValue *kong.Flag
	for _, word := range typed {
		switch {
		case word == "--":
			return nil
		case word == "=": // bash makes three words of --flag=value
		case awaitsValue != nil:
			awaitsValue = nil
		case strings.HasPrefix(word, "-"):
			awaitsValue = flagWithValue(command, word)
		default:
			command = subcommand(command, word)
		}
	}
	var words []string
	switch {
	case awaitsValue != nil:
		if awaitsValue.Enum != "" {
			words = awaitsValue.EnumSlice()
		}
	case strings.HasPrefix(partial, "-"):
		for _, f := range visibleFlags(command) {
			words = append(words, "--"+f.Name)
		}
	default:
		for _, c := range command.Children {
			if !c.Hidden {
				words = append(words, c.Name)
			}
		}
	}
	return words
}

// subcommand returns the subcommand named word, or command itself if word is an argument.
func subcommand(command *kong.Node, word string) *kong.Node {
	for _, c := range command.Children {
		if c.Name == word || slices.Contains(c.Aliases, word) {
			return c
		}
	}
	return command
}

// visibleFlags returns the visible flags of the command, its parents and its default subcommand.
func visibleFlags(command *kong.Node) []*kong.Flag {
	return slices.Concat(usage.OrDefault(command).AllFlags(true)...)
}

// flagWithValue returns the flag that word names, if the next word is its value.
func flagWithValue(command *kong.Node, word string) *kong.Flag {
	for _, f := range visibleFlags(command) {
		named := word == "--"+f.Name || f.Short != 0 && word == "-"+string(f.Short)
		if named && !f.IsBool() && !f.IsCounter() {
			return f
		}
	}
	return nil
}
