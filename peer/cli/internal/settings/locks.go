package settings

import (
	"fmt"
	"os"
	"slices"
	"strings"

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
		if !slices.ContainsFunc(unset, isMeant) || isMeant("key-file") && isOtherKey(found.name) {
			continue
		}
		where := ""
		if slices.Contains(s.names, found.name) {
			where = " in " + s.File
		}
		return exit.UsageError{Err: fmt.Errorf("the variable %q%s is not a setting, so this peer would run without that protection; "+
			"name the file in %s instead, or unset the variable if the peer needs none", found.name, where, found.meant)}
	}
	return nil
}

// isOtherKey reports whether a variable has some key that is not the mesh's. A settings file may
// have KEY for the command of --exec, and HEARSAY_KEY is also a message's idempotency key. So
// such a name counts only if its value is a mesh key, or a key file.
func isOtherKey(name string) bool {
	if _, ours := settingWord(name, false); ours && name != programPrefix+"KEY" {
		return false
	}
	value := strings.TrimSpace(os.Getenv(name))
	_, notKey := keys.Parse(value)
	_, notKeyFile := keys.ReadFile(value)
	return notKey != nil && notKeyFile != nil
}
