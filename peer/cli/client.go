package cli

import (
	"context"
	"encoding/json"
	"fmt"

	"hearsay/peer/cli/internal/iostreams"
	"hearsay/peer/cli/internal/progname"
	"hearsay/peer/cli/internal/target"
)

// statusCmd prints a peer's status.
type statusCmd struct {
	target.Peer
	JSON bool `name:"json" env:"-" help:"Has no effect: the status is always JSON."`
}

func (c *statusCmd) Run(s *iostreams.Streams) error {
	client, err := c.Client()
	if err != nil {
		return err
	}
	status, err := client.Status(context.Background())
	if err != nil {
		return err
	}
	enc := json.NewEncoder(s.Out)
	enc.SetIndent("", "  ")
	return enc.Encode(status)
}

// healthCmd says whether a peer is well.
type healthCmd struct {
	target.Peer
}

func (c *healthCmd) Run(s *iostreams.Streams) error {
	client, err := c.Client()
	if err != nil {
		return err
	}
	warning, err := client.Health(context.Background())
	if err != nil {
		return err
	}
	if warning != "" {
		warning = ", but " + progname.Replace(warning, s.Program)
	}
	fmt.Fprintln(s.Out, "ok"+warning)
	return nil
}
