package cli

import (
	"context"
	"errors"
	"fmt"

	"hearsay/lab/internal/sim/curve"
	"hearsay/lab/internal/sim/machine"
	"hearsay/lab/internal/sim/tell"
)

// simCurveCmd draws the figure of HyParView's paper: how many survivors the first message after a failure reaches.
type simCurveCmd struct {
	Peers    int    `default:"1000" help:"How many peers."`
	Seeds    int    `default:"3" help:"How many runs to average for each point of the curve. Their seeds start at --seed."`
	Parallel int    `default:"${cpus}" help:"How many simulations run in parallel. Default: the number of processors." placeholder:"N"`
	Silent   bool   `help:"The killed peers' machines fail too, so their neighbors get no TCP reset."`
	Plots    string `help:"Draw pictures into this folder." placeholder:"DIR" type:"path"`
	JSON     bool   `help:"Print one JSON object on standard output."`
	simNetwork
}

func (c *simCurveCmd) curve() (*curve.Curve, error) {
	switch {
	case c.Seeds < 1 || c.Seeds > maxCurveSeeds:
		return nil, fmt.Errorf("--seeds %d: 1 to %d", c.Seeds, maxCurveSeeds)
	case c.Parallel < 1 || c.Parallel > maxParallel:
		return nil, fmt.Errorf("--parallel %d: 1 to %d", c.Parallel, maxParallel)
	}
	if err := c.simNetwork.check(); err != nil {
		return nil, err
	}
	if err := writable(c.Plots, ""); err != nil {
		return nil, err
	}
	out, err := curve.New(c.config(), c.Peers, c.Seeds, c.Silent)
	if err != nil {
		return nil, err
	}
	return out, machine.Enough(c.Peers, 0, curve.Messages*(curve.Size+machine.MessageBytes), min(c.Parallel, out.Runs()))
}

const (
	maxCurveSeeds = 1000
	maxParallel   = 1024
)

func (c *simCurveCmd) Run(ctx context.Context, s streams) error {
	out, err := c.curve()
	if err != nil {
		return misused(err)
	}
	bar := tell.NewProgress(s.err)
	out.Measure(ctx, c.Parallel, func(done int) {
		bar.Show("%d of %d runs", done, out.Runs())
	})
	bar.Done()
	err = out.Broken()
	if err == nil && ctx.Err() != nil {
		err = errInterrupted
	}
	err = errors.Join(err, printed(s.out, c.JSON, out, out.Table))
	if c.Plots != "" {
		err = errors.Join(err, keepPictures(s.err, c.Plots, out.Pictures()))
	}
	return err
}
