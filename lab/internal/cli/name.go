package cli

import (
	"regexp"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
)

// usualName is the program's name in a source checkout and in the Docker image. Messages that suggest a command are
// written with this name, and withName replaces it.
const usualName = "lab"

// programName is the name by which the program was called: hearsay-lab once it is installed. Only main sets it.
var programName = usualName

// suggestion matches text that may be a suggested command, such as "lab start". It also captures a preceding "the", "a"
// or "no", which shows that "lab" is a noun, as in "the lab runs".
var suggestion = regexp.MustCompile("(^|[ (`]|\\b(?:[Tt]he|[Aa]|[Nn]o) )" + usualName + ` (--help|[a-z]+)\b`)

// withName replaces "lab" with the program's actual name in the commands that text suggests. The libraries that write these
// texts do not know that name. Text that quotes one of the user's arguments is not changed.
func withName(text, name string, app *kong.Application, args []string) string {
	return suggestion.ReplaceAllStringFunc(text, func(match string) string {
		parts := suggestion.FindStringSubmatch(match)
		before := parts[1]
		word := parts[2]
		isNoun := len(before) > 1
		isCommand := word == "--help" || slices.ContainsFunc(app.Children, func(c *kong.Node) bool { return c.Name == word })
		isQuoted := slices.ContainsFunc(args, func(arg string) bool { return strings.Contains(arg, usualName+" "+word) })
		if isNoun || !isCommand || isQuoted {
			return match
		}
		return before + name + " " + word
	})
}

// helpWithName applies withName to the help of every command, flag and argument.
func helpWithName(name string, app *kong.Application) error {
	return kong.Visit(app, func(part kong.Visitable, next kong.Next) error {
		switch part := part.(type) {
		case *kong.Node:
			part.Help = withName(part.Help, name, app, nil)
		case *kong.Value:
			part.Help = withName(part.Help, name, app, nil)
		}
		return next(nil)
	})
}
