package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/alecthomas/kong"

	"hearsay/peer/internal/doctor"
	"hearsay/peer/internal/doctor/probe"
	"hearsay/peer/telemetry"
)

// collectorFor is how long the collector may take. The doctor listens to the group for as long.
const collectorFor = 3 * time.Second

// doctorCmd checks this machine and the way to the mesh. It takes all flags of a peer, so that a peer's command line can be
// checked as it is.
type doctorCmd struct {
	runCmd
}

// doctorFlags are those that matter to the doctor. Its help hides the others.
var doctorFlags = []string{"listen", "advertise", "group", "interface", "join", "key-file", "require-key", "http", "metrics", "json"}

// doctorHelp fits the help of the peer's flags to the doctor.
func doctorHelp() kong.Option {
	return kong.PostBuild(func(k *kong.Kong) error {
		for _, flag := range subcommand(k.Model.Node, "doctor").Flags {
			flag.Hidden = !slices.Contains(doctorFlags, flag.Name)
			if flag.Name == "json" {
				flag.Help = "Print the report as JSON."
			}
		}
		return nil
	})
}

func (c *doctorCmd) Run(s *streams) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	cfg, err := c.probeConfig(ctx)
	if err != nil {
		return err
	}
	var collector doctor.Collector
	var checking sync.WaitGroup
	checking.Go(func() { collector = checkCollector(ctx) })
	seen := probe.Run(ctx, cfg)
	checking.Wait()
	if ctx.Err() != nil {
		return errors.New("interrupted: the checks are not complete")
	}
	seen.Collector = collector
	report := doctor.NewReport(seen)
	if err := c.print(s, &report); err != nil {
		return err
	}
	if !report.OK {
		// It is said in the report, so that the JSON stays alone where both streams go to one place.
		return errReported
	}
	return nil
}

// errReported ends a command with exitFailed, and no further word.
var errReported = errors.New("see the report")

func (c *doctorCmd) print(s *streams, report *doctor.Report) error {
	if !c.JSON {
		_, err := fmt.Fprint(s.out, report.String(), report.Summary(), "\n")
		return err
	}
	out := json.NewEncoder(s.out)
	out.SetIndent("", "  ")
	out.SetEscapeHTML(false)
	return out.Encode(report)
}

// probeConfig reads the flags. A key file that cannot be used is a finding, and no error.
func (c *doctorCmd) probeConfig(ctx context.Context) (cfg probe.Config, err error) {
	flags := c.runCmd
	_, cfg.KeyErr = openKeys(c.KeyFile)
	if c.KeyFile == nil && c.RequireKey {
		cfg.KeyErr = errors.New("--require-key is set, and --key-file is not")
	}
	if cfg.KeyErr != nil {
		flags.KeyFile = nil
		flags.RequireKey = false
	}
	if cfg.Config, err = flags.config(ctx); err != nil {
		return cfg, err
	}
	if !cfg.NoMulticast && (!cfg.Group.Addr().IsMulticast() || cfg.Group.Port() == 0) {
		return cfg, flagError("group", fmt.Errorf("%s is not a multicast address and a port", cfg.Group))
	}
	cfg.Services = map[string]string{}
	for flag, addr := range map[string]string{"http": c.HTTP, "metrics": c.Metrics} {
		if addr != "none" {
			cfg.Services[flag] = addr
		}
	}
	return cfg, nodeError(cfg.Check())
}

func checkCollector(ctx context.Context) (seen doctor.Collector) {
	ctx, cancel := context.WithTimeout(ctx, collectorFor)
	defer cancel()
	telemetry.Quiet(slog.New(slog.DiscardHandler))
	var checks []telemetry.SignalCheck
	checks, seen.Warnings = telemetry.Check(ctx)
	for _, check := range checks {
		export := doctor.Export{Signal: check.Signal, Endpoint: check.Endpoint}
		if check.Err != nil {
			export.Err = check.Err.Error()
		}
		seen.Exports = append(seen.Exports, export)
	}
	return seen
}
