package cli

import (
	"fmt"
	"os"
	"slices"

	"github.com/alecthomas/kong"
)

// emptyMeans describes the effect of an empty value, for each flag that accepted one in release d6d7fa9.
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

// emptyTakers lists the commands that accept empty flags: those of release d6d7fa9, and doctor, which accepts a peer's
// command line.
var emptyTakers = []string{"run", "send", "status", "health", "doctor"}

// checkEmptyFlags finds flags with an empty value, which usually comes from an unset shell variable. Such a flag would
// disable what the user asked for. It is an error, or only a warning where existing scripts may rely on it. Environment
// variables are not checked.
func checkEmptyFlags(k *kong.Context, s *streams) error {
	for _, step := range k.Path {
		flag := step.Flag
		if flag == nil || !isEmpty(flag) {
			continue
		}
		effect, taken := emptyMeans[flag.Name]
		if !taken || !slices.Contains(emptyTakers, k.Selected().Name) {
			return usageError{fmt.Errorf("--%s is empty, perhaps from an unset shell variable: give it a value, or leave it out", flag.Name)}
		}
		s.sayf("warning: --%s is empty, so %s; give it a value, or leave it out", flag.Name, effect)
	}
	return nil
}

// isEmpty reports whether a flag's value is an empty string or list. Flags of other types already reject an empty value.
func isEmpty(flag *kong.Flag) bool {
	if list, ok := flag.Target.Interface().([]string); ok {
		return len(list) == 0
	}
	return flag.Target.Interface() == "" || flag.Name == "allow-host" && flag.Target.Len() == 0
}

// ignoreEmptyAddresses treats an empty PEER_HTTP or PEER_METRICS as unset. An empty address would listen on all interfaces.
func ignoreEmptyAddresses() kong.Option {
	return kong.PostBuild(func(k *kong.Kong) error {
		for _, command := range k.Model.Children {
			for _, flag := range command.Flags {
				value, set := os.LookupEnv(envOf(flag.Name))
				if set && value == "" && (flag.Name == "http" || flag.Name == "metrics") {
					flag.Tag.Envs = nil
				}
			}
		}
		return nil
	})
}
