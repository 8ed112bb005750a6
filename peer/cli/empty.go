package cli

import (
	"fmt"
	"os"
	"reflect"
	"slices"

	"github.com/alecthomas/kong"

	"hearsay/peer/cli/internal/cmdflag"
	"hearsay/peer/cli/internal/exit"
	"hearsay/peer/cli/internal/iostreams"
)

// emptyMeans lists the flags that may have an empty value, as in --name "", and describes the
// effect for a warning. Scripts may rely on these.
var emptyMeans = map[string]string{
	"name":      "the default name is used",
	"listen":    "links are accepted on all addresses",
	"interface": "all interfaces are used",
	"join":      "only multicast finds peers",
	"http":      "the API is served on all addresses, at a random port",
	"metrics":   "metrics are served on all addresses, at a random port",
	"resume":    "no resume file is kept",
	"via":       "the default peer is used",
	"id":        "a repeat publishes a second message",
	"jaeger":    "no address of the trace is printed",
}

// emptyTakers lists the commands for which an empty flag value can be a warning instead of an
// error. Scripts may rely on that for the first four, and doctor must accept
// any command line of run.
var emptyTakers = []string{"run", "send", "status", "health", "doctor"}

// checkEmptyFlags looks for flags with an empty value, as in --key-file "$KEY" with KEY unset. Such
// a flag would silently disable what the user asked for, so it is an error. For the flags in
// emptyMeans, on which existing scripts may rely, it is only a warning. Flags that are set by
// environment variables are not checked.
func checkEmptyFlags(k *kong.Context, s *iostreams.Streams) error {
	for _, step := range k.Path {
		flag := step.Flag
		if flag == nil || !isEmpty(flag.Name, k.Value(step)) {
			continue
		}
		effect, taken := emptyMeans[flag.Name]
		if !taken || !slices.Contains(emptyTakers, k.Selected().Name) {
			return exit.UsageError{Err: fmt.Errorf("--%s is empty, perhaps from an unset shell variable: give it a value, or leave it out", flag.Name)}
		}
		s.Sayf("warning: --%s is empty, so %s; give it a value, or leave it out", flag.Name, effect)
	}
	return nil
}

// isEmpty reports whether a flag was typed with an empty string or list. Flags of other types
// already reject an empty value. It takes the typed value, because a command may have cleared the
// flag's field since, as run does for --data none.
func isEmpty(name string, typed reflect.Value) bool {
	if list, ok := typed.Interface().([]string); ok {
		return len(list) == 0
	}
	return typed.Interface() == "" || name == "allow-host" && typed.Len() == 0
}

// ignoreEmptyAddresses treats an empty PEER_HTTP or PEER_METRICS as unset. An empty address would listen on all interfaces.
func ignoreEmptyAddresses() kong.Option {
	return kong.PostBuild(func(k *kong.Kong) error {
		for _, command := range k.Model.Children {
			for _, flag := range command.Flags {
				value, set := os.LookupEnv(cmdflag.EnvOf(flag.Name))
				if set && value == "" && (flag.Name == "http" || flag.Name == "metrics") {
					flag.Tag.Envs = nil
				}
			}
		}
		return nil
	})
}
