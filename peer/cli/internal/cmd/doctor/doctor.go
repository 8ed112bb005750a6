// Package doctor implements the command doctor. It collects observations about this machine, its
// network and a running peer, and prints the report that hearsay/internal/core/doctor makes of
// them.
package doctor

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net/netip"
	"os"
	"os/signal"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/alecthomas/kong"

	"hearsay/internal/core/doctor"
	"hearsay/internal/redact"
	"hearsay/peer/cli/internal/cmd/run"
	"hearsay/peer/cli/internal/cmd/site"
	"hearsay/peer/cli/internal/cmdflag"
	"hearsay/peer/cli/internal/display"
	"hearsay/peer/cli/internal/exit"
	"hearsay/peer/cli/internal/iostreams"
	"hearsay/peer/cli/internal/probe"
	"hearsay/peer/cli/internal/progname"
	"hearsay/peer/cli/internal/settings"
	"hearsay/peer/cli/internal/target"
	"hearsay/peer/internal/shell/disk"
	"hearsay/peer/node"
	"hearsay/peer/telemetry"
)

// collectorFor is the timeout for the test export to the OpenTelemetry collector. The doctor's
// multicast check runs in parallel and takes about as long.
const collectorFor = 3 * time.Second

// statusFor is the timeout for a local peer's status.
const statusFor = 2 * time.Second

// Cmd checks this machine and its connectivity to the mesh. It accepts all flags of a peer, so that a peer's command
// line can be checked unchanged.
type Cmd struct {
	run.Cmd

	settings *settings.Loaded
}

// UseSettings gives the doctor the settings file that it reports on. Call it before Run.
func (c *Cmd) UseSettings(s *settings.Loaded) { c.settings = s }

func (c *Cmd) Run(s *iostreams.Streams, k *kong.Context) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	c.adoptService()
	cfg, err := c.probeConfig(ctx, s.Version)
	if err != nil {
		return err
	}
	paths, err := c.checkPaths(ctx)
	if err != nil {
		return err
	}
	var folder doctor.Folder
	if !slices.Contains(c.settings.Closed, c.Data) {
		folder = c.SurveyData()
	}
	keyClosed := c.settings.Service && errors.Is(cfg.KeyErr, fs.ErrPermission)
	var keyed runningStatus
	var needsKey bool
	var refused, otherVersions []doctor.Doubt
	if cfg.KeyErr == nil {
		var status runningStatus
		status, cfg.Silent = c.findRunning(ctx)
		cfg.Running = status.Addr
		paths = withDiskFailure(paths, status.Warnings)
		refused = withCause(status.Warnings, doctor.Outside)
		otherVersions = withCause(status.Warnings, doctor.OtherVersion)
		if keyed, needsKey = c.keyedPeer(ctx, status); needsKey {
			cfg.KeyErr = errors.New("the running peer has a key")
		}
	}
	mqtt := c.surveyMQTT(ctx, cfg.Running.IsValid())
	bridge := c.surveyBridge(ctx, cfg.Running.IsValid())
	var collector doctor.Collector
	var checking sync.WaitGroup
	checking.Go(func() { collector = checkCollector(ctx) })
	var missing []string
	var missingErr error
	if cfg.Running.IsValid() {
		checking.Go(func() { missing, missingErr = c.findMissing(ctx) })
	}
	seen := probe.Run(ctx, cfg)
	checking.Wait()
	if ctx.Err() != nil {
		return errors.New("interrupted: the checks are not complete")
	}
	seen.Collector = collector
	seen.Missing = missing
	if missingErr != nil {
		seen.MissingErr = missingErr.Error()
	}
	seen.Outsiders = refused
	seen.OtherVersions = otherVersions
	seen.OpenUnasked = c.openUnasked(k, &cfg)
	seen.Paths = paths
	seen.MQTT = mqtt
	seen.Bridge = bridge
	seen.Folder = folder
	seen.Mistyped = c.settings.UnusedVariables(k.Model)
	seen.Settings = c.settings.Settings
	seen.Settings.Doubts = c.settings.Doubts(k)
	seen.KeyClosed = keyClosed
	if needsKey {
		seen.KeyWanted = keyed.Name
		seen.Ports.Holder = keyed.Name
		seen.Ports.Held = keyed.Addr.Port()
		seen.Ports.Unsure = ""
	}
	report := doctor.NewReport(seen)
	if err := c.print(s, &report, k.Args); err != nil {
		return err
	}
	if !report.OK {
		// The report already has the error. Printing it again would corrupt the JSON if stdout and stderr go to the same
		// place.
		return exit.ErrReported
	}
	return nil
}

func (c *Cmd) print(s *iostreams.Streams, report *doctor.Report, args []string) error {
	for i := range report.Findings {
		f := &report.Findings[i]
		f.Text = progname.Replace(redact.Text(f.Text, args), s.Program)
		f.Remedy = progname.Replace(redact.Text(f.Remedy, args), s.Program)
	}
	if !c.JSON {
		_, err := fmt.Fprint(s.Out, report.String(), report.Summary(), "\n")
		return err
	}
	out := json.NewEncoder(s.Out)
	out.SetIndent("", "  ")
	out.SetEscapeHTML(false)
	return out.Encode(report)
}

// probeConfig builds the configuration for the doctor's network checks from the flags. If the key
// file is unusable, it sets cfg.KeyErr for the report instead of returning an error.
func (c *Cmd) probeConfig(ctx context.Context, version string) (cfg probe.Config, err error) {
	flags := c.Cmd
	_, cfg.KeyErr = cmdflag.OpenKeys(c.KeyFile)
	if c.KeyFile == nil && c.RequireKey {
		cfg.KeyErr = errors.New("--require-key is set, and --key-file is not")
	}
	if cfg.KeyErr != nil {
		flags.KeyFile = nil
		flags.RequireKey = false
	}
	if cfg.Config, err = flags.Config(ctx, version); err != nil {
		return cfg, err
	}
	if !cfg.NoMulticast && (!cfg.Group.Addr().IsMulticast() || cfg.Group.Port() == 0) {
		return cfg, cmdflag.Error("group", fmt.Errorf("%s is not a multicast address and a port", cfg.Group))
	}
	cfg.Services = map[string]string{}
	for flag, addr := range map[string]string{"http": c.HTTP, "metrics": c.Metrics} {
		if addr != "none" {
			cfg.Services[flag] = addr
		}
	}
	cfg.Confined = c.MQTTLock() != "" && c.CheckDoors(cfg.ListenAddr()) == nil
	if err := cfg.Check(); !errors.Is(err, disk.ErrHadKey) { // The report has that error.
		return cfg, cmdflag.NodeError(err)
	}
	return cfg, nil
}

// runningStatus is what the doctor needs of a peer's status.
type runningStatus struct {
	Name     string
	Keys     []string
	Addr     netip.AddrPort
	Warnings []node.Warning
}

// findRunning returns the status of the local peer that `hearsay status` would find.
// silent is true if that peer did not answer in time. Errors are ignored, because the doctor also
// looks for a local peer by dialling its ports.
func (c *Cmd) findRunning(ctx context.Context) (status runningStatus, silent bool) {
	client, err := target.Peer{Socket: c.Socket, KeyFile: c.KeyFile}.Client()
	if err != nil {
		return status, false
	}
	ctx, cancel := context.WithTimeout(ctx, statusFor)
	defer cancel()
	answer, err := client.Status(ctx)
	if err != nil || json.Unmarshal(answer, &status) != nil {
		return runningStatus{}, ctx.Err() != nil
	}
	return status, false
}

// findMissing describes the machines that `hearsay members` lists as missing.
func (c *Cmd) findMissing(ctx context.Context) (missing []string, err error) {
	client, err := target.Peer{Socket: c.Socket, KeyFile: c.KeyFile}.Client()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, node.DefaultMembersFor+statusFor)
	defer cancel()
	list, err := client.Members(ctx, node.DefaultMembersFor)
	if err != nil {
		return nil, err
	}
	for _, m := range list.Missing {
		missing = append(missing, string(display.AppendEscaped(nil, []byte(site.MissingText(m, time.Now())))))
	}
	return missing, nil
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
		var known interface{ Remedy() string }
		if errors.As(check.Err, &known) {
			export.Remedy = known.Remedy()
		}
		seen.Exports = append(seen.Exports, export)
	}
	return seen
}
