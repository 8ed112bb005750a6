package settings

import (
	"fmt"
	"os"
	"slices"

	"github.com/alecthomas/kong"

	"hearsay/peer/cli/internal/cmdflag"
	"hearsay/peer/cli/internal/exit"
	"hearsay/peer/keys"
)

// CheckLocks returns an error if a variable seems to be meant for one of the given flags. Those are
// the flags that would lock a door of the peer, and are not set. A warning is not enough for such
// a slip, because the peer would run open while its owner believes that it is closed.
func (s *Loaded) CheckLocks(k *kong.Context, unset []string) error {
	if len(unset) == 0 {
		return nil
	}
	for _, found := range s.slips(k.Model) {
		isMeant := func(flag string) bool { return cmdflag.EnvOf(flag) == found.meant }
		if !slices.ContainsFunc(unset, isMeant) || isMessageKey(found.name) {
			continue
		}
		remedy := "rename it to " + found.meant
		if isMeant("key-file") {
			remedy = "put the key into a file, and name that file in " + found.meant
		}
		return exit.UsageError{Err: fmt.Errorf("the variable %q is not a setting, so this peer would run without that protection; "+
			"%s, or unset the variable if the peer needs none", found.name, remedy)}
	}
	return nil
}

// isMessageKey reports whether a variable has a message's idempotency key, as it does for a handler
// that is run by hand. The same name is a slip if its value is a mesh key, or names a file.
func isMessageKey(name string) bool {
	if name != programPrefix+"KEY" {
		return false
	}
	value := os.Getenv(name)
	_, notKey := keys.Parse(value)
	_, notFile := os.Stat(value)
	return notKey != nil && notFile != nil
}
