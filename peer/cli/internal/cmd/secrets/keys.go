package secrets

import (
	"fmt"
	"os"

	"hearsay/peer/cli/internal/iostreams"
	"hearsay/peer/keys"
)

// KeygenCmd prints a new key.
type KeygenCmd struct{}

func (c *KeygenCmd) Run(s *iostreams.Streams) error {
	// A shell makes files that all may read, and such a key file is refused.
	if f, ok := s.Out.(*os.File); ok {
		if info, err := f.Stat(); err == nil && info.Mode().IsRegular() {
			if err := f.Chmod(0o600); err != nil {
				return err
			}
		}
	}
	_, err := fmt.Fprintln(s.Out, keys.Generate())
	return err
}
