package settings

import (
	"fmt"
	"runtime"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"hearsay/internal/spelling"
)

const variablePrefix = "PEER_"

// otherVariables lists the known environment variables that belong to no flag.
var otherVariables = []string{"PEER_TRACE_DIALS", "PEER_TRACE_LIMIT", "PEER_TRACE_PAYLOADS"}

// mistakenFor maps common wrong names to the right ones, where they differ too much to be detected as typos.
var mistakenFor = map[string]string{
	"PEER_KEY": "PEER_KEY_FILE", "PEER_KEYS": "PEER_KEY_FILE", "PEER_KEY_PATH": "PEER_KEY_FILE",
	"PEER_TIMEOUT": "PEER_WITHIN",
}

// slip is a variable that looks like a setting, but has no effect.
type slip struct {
	name     string
	meant    string // the variable that was probably meant; empty if there is no guess
	sentence string // the warning
}

func unknownVariable(name, meant string) slip {
	return slip{name, meant, fmt.Sprintf("the variable %q is unknown, and is ignored; did you mean %s?", name, meant)}
}

// mistypedVariables returns each unknown variable that is close to a known one. Other unknown ones are common:
// Kubernetes sets PEER_PORT and PEER_SERVICE_HOST for a service called peer.
func mistypedVariables(app *kong.Application, environ []string) (slips []slip) {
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
			slips = append(slips, unknownVariable(name, meant))
		}
	}
	return slips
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
