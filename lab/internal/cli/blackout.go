package cli

import (
	"context"
	"errors"
	"time"

	"hearsay/lab/internal/control"
	"hearsay/lab/internal/fleet"
)

// dataFlag is the --data flag of the commands that start peers.
type dataFlag struct {
	Data bool `help:"Give each peer a data folder: messages are acknowledged once they are synced to disk, and a restarted peer loads them from its folder."`
}

type blackoutCmd struct {
	remote
	Peers []string      `arg:"" optional:"" help:"The peers to select: one peer (3 or peer-3), a list (1,2), or one of root, any, random 2, half and all. Default: all." placeholder:"PEERS"`
	For   time.Duration `default:"${blackout}" help:"How long the power stays off; Ctrl+C brings it back earlier."`
}

// Help returns the extra text that --help prints for this command.
func (c *blackoutCmd) Help() string {
	return "Peers have data folders if the lab was started with --data. Without them they come back empty. " +
		"A killed process leaves what it has written in the page cache: only --engine sim drops what was not synced."
}

func (c *blackoutCmd) Run(ctx context.Context, s streams) error {
	err := c.fault(ctx, s, control.FaultRequest{Order: fleet.Order{Fault: fleet.Blackout, Peers: joinPeers(c.Peers)}, For: c.For.String()})
	if err != nil && ctx.Err() != nil {
		return errors.New("interrupted: the power is back, and the peers start again")
	}
	return err
}
