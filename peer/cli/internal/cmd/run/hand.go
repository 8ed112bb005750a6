package run

import (
	"hearsay/internal/hook"
	"hearsay/peer/cli/internal/cmdflag"
	"hearsay/peer/cli/internal/iostreams"
)

// HandCmd is a lab's hand beside a peer in a container: it runs in a container of its own, of the same image, in the
// peer's network namespace.
type HandCmd struct {
	To      string  `default:"127.0.0.1:7070" env:"PEER_HTTP" help:"Address of the peer's HTTP API." placeholder:"ADDR"`
	KeyFile *string `help:"The peer's key file, if it has one." placeholder:"FILE"`
}

func (c *HandCmd) Run(s *iostreams.Streams) error {
	ring, err := cmdflag.OpenKeys(c.KeyFile)
	if err != nil {
		return err
	}
	return hook.RunHand(c.To, ring, s.In, s.Out)
}
