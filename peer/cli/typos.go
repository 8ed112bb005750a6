package cli

import (
	"cmp"
	"fmt"
	"runtime"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"hearsay/internal/spelling"
	"hearsay/internal/usage"
)

const variablePrefix = "PEER_"

// otherVariables lists the known environment variables that belong to no flag.
var otherVariables = []string{"PEER_TRACE_LIMIT"}

// mistakenFor maps common wrong names to the right ones, where they differ too much to be detected as typos.
var mistakenFor = map[string]string{
	"PEER_KEY": "PEER_KEY_FILE", "PEER_KEYS": "PEER_KEY_FILE", "PEER_KEY_PATH": "PEER_KEY_FILE",
	"PEER_TIMEOUT": "PEER_WITHIN",
}

// mistypedVariables returns a sentence for each unknown variable that is close to a known one. Other unknown ones are common:
// Kubernetes sets PEER_PORT and PEER_SERVICE_HOST for a service called peer.
func mistypedVariables(app *kong.Application, environ []string) (sentences []string) {
	known := slices.Concat(otherVariables, variablesOf(app.Node))
	for _, entry := range environ {
		name, _, _ := strings.Cut(entry, "=")
		upper := strings.ToUpper(name)
		if runtime.GOOS == "windows" {
			name = upper
		}
		if !strings.HasPrefix(upper, variablePrefix) || slices.Contains(known, name) {
			continue
		}
		meant, found := mistakenFor[upper]
		if !found {
			meant, found = closest(upper, known, variablePrefix)
		}
		if found {
			sentences = append(sentences, fmt.Sprintf("the variable %q is unknown, and is ignored; did you mean %s?", name, meant))
		}
	}
	slices.Sort(sentences)
	return sentences
}

func variablesOf(command *kong.Node) (names []string) {
	for _, flag := range command.Flags {
		names = append(names, flag.Envs...)
	}
	for _, child := range command.Children {
		names = append(names, variablesOf(child)...)
	}
	return names
}

// closest returns the known name of which word is probably a misspelling. It ignores the prefix, underscores and hyphens.
func closest(word string, known []string, prefix string) (meant string, found bool) {
	bare := func(name string) string {
		return strings.NewReplacer("_", "", "-", "").Replace(strings.TrimPrefix(name, prefix))
	}
	least := 0
	for _, name := range known {
		// Allow one typo per four letters, so that PEER_IP does not match PEER_ID.
		allowed := min(2, len(bare(name))/4)
		if n := spelling.Slips(bare(word), bare(name)); strings.HasPrefix(name, prefix) && n <= allowed && (!found || n < least) {
			meant, found, least = name, true, n
		}
	}
	return meant, found
}

// otherFlags maps flags of other programs, such as NATS and MQTT clients, to the flags that do the same here.
// It also has the hidden spellings that only some commands accept.
var otherFlags = map[string]string{
	"--subject": "topic", "--retain": "keep", "-r": "keep", "--group": "consumer-group", "--queue": "consumer-group",
	"--server": "via", "-H": "header", "-y": "yes",
	"--delete": "remove", "--forget": "remove", "--within": "timeout",
}

// explainUsage returns the message for a command line that the parser has refused. It names the help of the command in question.
func explainUsage(app *kong.Application, args []string, err error) string {
	command, _ := usage.NamedCommand(app.Node, args)
	if command == app.Node && len(args) > 0 && !strings.HasPrefix(args[0], "-") {
		// Kong's own error is misleading, because it takes the word for an argument of the default command, run.
		return fmt.Sprintf("%s (%s --help lists the commands)", unknownCommand(app, args[0]), app.Name)
	}
	if text := usage.MisplacedFlag(app, args, err); text != "" {
		return text
	}
	command = usage.OrDefault(command)
	text := strings.ReplaceAll(cmp.Or(usage.MissingValue(err), err.Error()), textMark, "")
	if names, missing := strings.CutPrefix(text, "expected one of "); missing && len(command.Children) > 0 {
		return fmt.Sprintf("name a subcommand, one of %s (%s --help describes them)", names, command.FullPath())
	}
	if typed := usage.UnknownFlag(err); typed != "" {
		if len(command.Children) > 0 {
			return fmt.Sprintf("name a subcommand before %s (%s --help lists them)", typed, command.FullPath())
		}
		text = "unknown flag " + typed + flagHint(command, typed)
	}
	if strings.HasPrefix(text, "unexpected argument ") {
		text += argumentHint(command)
	}
	return fmt.Sprintf("%s (%s --help lists the flags)", text, command.FullPath())
}

// flagHint returns a suggestion to append to the error about an unknown flag, or "".
func flagHint(command *kong.Node, typed string) string {
	meant := otherFlags[typed]
	if slices.ContainsFunc(command.Flags, func(f *kong.Flag) bool { return f.Name == meant }) {
		return fmt.Sprintf(`, did you mean "--%s"?`, meant)
	}
	return usage.SuggestFlag(command, typed)
}

// argumentHint returns advice to append to the error about an unexpected argument, or "". A command
// that takes any number of arguments refuses one only if a flag separates it from the others.
func argumentHint(command *kong.Node) string {
	i := slices.IndexFunc(command.Positional, (*kong.Value).IsCumulative)
	switch {
	case command.Name == "run":
		return ": give the peer's name with --name, or another peer's address with --join"
	case i < 0:
		return ""
	case command.Name == "send" || command.Name == "ask":
		return fmt.Sprintf(": give a topic with --topic, and put the whole text last, as in `%s --topic TOPIC TEXT`", command.FullPath())
	}
	return ": put all arguments together, after the flags"
}
