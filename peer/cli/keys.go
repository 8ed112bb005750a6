package cli

import (
	"fmt"
	"os"

	"hearsay/peer/cli/internal/iostreams"
	"hearsay/peer/keys"
)

// keygenCmd prints a new key.
type keygenCmd struct{}

func (c *keygenCmd) Run(s *iostreams.Streams) error {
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
