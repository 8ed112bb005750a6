package cli

import (
	"fmt"
	"regexp"
	"runtime"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"hearsay/internal/spelling"
)

const variablePrefix = "PEER_"

// otherVariables lists the known environment variables that belong to no flag.
var otherVariables = []string{"PEER_TRACE_LIMIT"}

// mistakenFor maps common wrong names to the right ones, where they differ too much to be detected as typos.
var mistakenFor = map[string]string{"PEER_KEY": "PEER_KEY_FILE", "PEER_KEYS": "PEER_KEY_FILE", "PEER_KEY_PATH": "PEER_KEY_FILE"}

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

// commandHint returns advice to append to a parse error if args[0] is not a command. Kong's own
// error is misleading then, because it treats the unknown word as an argument of the default
// command, run.
func commandHint(app *kong.Application, args []string, err error) string {
	if len(args) > 0 && otherWords[strings.ToLower(args[0])] != "" {
		return unknownCommand(app.Name, args[0], nil)
	}
	if strings.Contains(err.Error(), "did you mean") {
		return ""
	}
	var commands []string
	for _, child := range app.Children {
		if !child.Hidden {
			commands = append(commands, child.Name)
		}
	}
	if len(args) == 0 || strings.HasPrefix(args[0], "-") || slices.Contains(commands, args[0]) {
		return ""
	}
	if meant, found := closest(strings.ToLower(args[0]), commands, ""); found {
		return fmt.Sprintf(", did you mean %q?", meant)
	}
	return unknownCommand(app.Name, args[0], commands)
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

// otherFlags maps flags of NATS and MQTT clients to the flags that do the same here.
var otherFlags = map[string]string{"--subject": "topic", "--retain": "keep", "-r": "keep", "--group": "consumer-group", "--queue": "consumer-group"}

var unknownFlag = regexp.MustCompile(`^unknown flag ([^\s,]+)`)

// explainUsage returns the message for a command line that the parser has refused. It names the help of the command in question.
func explainUsage(app *kong.Application, args []string, err error) string {
	text := err.Error() + commandHint(app, args, err)
	command := namedCommand(app.Node, args)
	if command == app.Node && len(args) > 0 && !strings.HasPrefix(args[0], "-") {
		return fmt.Sprintf("%s (%s --help lists the commands)", text, app.Name)
	}
	if command == app.Node {
		command = app.DefaultCmd
	}
	if m := unknownFlag.FindStringSubmatch(text); m != nil {
		meant := otherFlags[m[1]]
		if slices.ContainsFunc(command.Flags, func(f *kong.Flag) bool { return f.Name == meant }) {
			text = fmt.Sprintf(`%s, did you mean "--%s"?`, m[0], meant)
		}
	}
	return fmt.Sprintf("%s (%s --help lists the flags)", text, command.FullPath())
}

// namedCommand returns the command that the first arguments name, or parent if they name none of its subcommands.
func namedCommand(parent *kong.Node, args []string) *kong.Node {
	for _, child := range parent.Children {
		if len(args) > 0 && child.Name == args[0] {
			return namedCommand(child, args[1:])
		}
	}
	return parent
}
