package cli

import "hearsay/peer/cli/internal/target"

// FindSocket returns the socket path of a peer on this machine, found in the same way as by the commands. The argument via
// is the peer's name, the socket's path, or empty.
func FindSocket(via string) (string, error) { return target.FindSocket(via) }
