package settings

import (
	"fmt"
	"slices"

	"github.com/alecthomas/kong"

	"hearsay/peer/cli/internal/cmdflag"
	"hearsay/peer/cli/internal/exit"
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
		if !slices.ContainsFunc(unset, isMeant) {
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
