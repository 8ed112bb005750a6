package cli

import (
	"context"
	"encoding/json"
	"fmt"
)

// statusCmd prints a peer's status.
type statusCmd struct {
	target
	JSON bool `name:"json" env:"-" help:"Has no effect: the status is always JSON."`
}

func (c *statusCmd) Run(s *streams) error {
	client, err := c.client()
	if err != nil {
		return err
	}
	status, err := client.Status(context.Background())
	if err != nil {
		return err
	}
	enc := json.NewEncoder(s.out)
	enc.SetIndent("", "  ")
	return enc.Encode(status)
}

// healthCmd says whether a peer is well.
type healthCmd struct {
	target
}

func (c *healthCmd) Run(s *streams) error {
	client, err := c.client()
	if err != nil {
		return err
	}
	warning, err := client.Health(context.Background())
	if err != nil {
		return err
	}
	if warning != "" {
		warning = ", but " + withName(warning, s.program)
	}
	fmt.Fprintln(s.out, "ok"+warning)
	return nil
}
