package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"hearsay/internal/usage"
)

// otherWords maps the commands of similar tools to the equivalent hearsay command. They are not aliases, because their
// arguments differ.
var otherWords = map[string]string{
	"pub": sendForm, "publish": sendForm,
	"sub": listenForm, "subscribe": listenForm,
	"peers": "members", "info": statusForm,
	"request": askForm, "req": askForm,
	"set": keepForm, "put": keepForm,
	"rm": "delete FILTER", "del": "delete FILTER",
	"start": "run", "serve": "run",
}

const (
	sendForm   = "send --topic TOPIC TEXT"
	keepForm   = "send --topic TOPIC --keep TEXT"
	listenForm = "listen --topic FILTER"
	askForm    = "ask --topic TOPIC TEXT"
	statusForm = "status"
)

// wordsAsFlags rewrites the arguments `help`, `help COMMAND` and `version` to `--help`, `COMMAND
// --help` and `--version`.
func wordsAsFlags(args []string) []string {
	switch {
	case len(args) == 0:
	case args[0] == "help":
		// Drop everything from the first flag on, so that the appended --help is parsed as a flag.
		// Otherwise `help send --` would publish the text "--help", and `help send --topic` could
		// take it as the topic.
		end := slices.IndexFunc(args, func(arg string) bool { return strings.HasPrefix(arg, "-") })
		if end < 0 {
			end = len(args)
		}
		return slices.Concat(args[1:end], []string{"--help"})
	case args[0] == "version":
		return slices.Concat([]string{"--version"}, args[1:])
	}
	return args
}

// unknownCommand returns the message for a first word that is not a command.
func unknownCommand(app *kong.Application, word string) string {
	text := fmt.Sprintf("there is no command %q", word)
	if form, known := otherWords[strings.ToLower(word)]; known {
		return fmt.Sprintf("%s: use `%s %s`", text, app.Name, form)
	}
	if question := usage.SuggestCommand(app.Node, word); question != "" {
		return text + question
	}
	return text + "; the commands are " + strings.Join(usage.CommandNames(app.Node), ", ")
}
