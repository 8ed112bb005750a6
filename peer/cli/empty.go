package cli

import (
	"fmt"
	"os"
	"slices"

	"github.com/alecthomas/kong"
)

// emptyMeans is what an empty value does, for the flags that release d6d7fa9 took with one.
var emptyMeans = map[string]string{
	"name":      "the default name is used",
	"listen":    "links are taken on all addresses",
	"interface": "all interfaces are used",
	"join":      "only multicast finds peers",
	"http":      "the API is served on all addresses, at a random port",
	"metrics":   "metrics are served on all addresses, at a random port",
	"resume":    "no resume file is kept",
	"via":       "the default peer is used",
	"id":        "a repeat publishes a second message",
	"jaeger":    "no address of the trace is printed",
}

// emptyTakers are the commands of that release, and the doctor, which takes a peer's command line as it is.
var emptyTakers = []string{"run", "send", "status", "health", "doctor"}

// checkEmptyFlags looks for flags with an empty value, as an unset shell variable gives it. Such a flag would switch off what
// its user has asked for. It is refused, or gets a warning where scripts may rely on it. Variables are not its concern.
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

// isEmpty reports whether a flag is an empty text or list. Flags of other types refuse an empty value by themselves.
func isEmpty(flag *kong.Flag) bool {
	if list, ok := flag.Target.Interface().([]string); ok {
		return len(list) == 0
	}
	return flag.Target.Interface() == "" || flag.Name == "allow-host" && flag.Target.Len() == 0
}

// ignoreEmptyAddresses has an empty PEER_HTTP or PEER_METRICS count as unset. As an address it would mean all of the machine's.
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
