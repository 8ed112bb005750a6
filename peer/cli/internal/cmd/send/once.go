package send

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"time"

	"hearsay/internal/core/doctor"
	"hearsay/internal/core/wire"
	"hearsay/peer/api"
	"hearsay/peer/cli/internal/cmdflag"
	"hearsay/peer/cli/internal/iostreams"
	"hearsay/peer/cli/internal/progname"
	"hearsay/peer/cli/internal/traces"
	"hearsay/peer/internal/diag/unanswered"
	"hearsay/peer/node"
	"hearsay/peer/telemetry"
)

// joining is what a peer needs to know that joins a mesh for one message.
type joining struct {
	Name       string        `help:"With --once: the publisher's name. Default: the host's name." placeholder:"NAME"`
	Group      string        `default:"239.255.77.77:49152" help:"With --once: the multicast group, or none. Default: ${default}." placeholder:"ADDR"`
	Interface  []string      `help:"With --once: network interfaces for multicast (lo for this machine only). Default: all." placeholder:"NAME"`
	Join       []string      `help:"With --once: addresses or DNS names of peers." placeholder:"HOST"`
	ExpectOpen bool          `help:"With --once and without a key: also link with peers beyond the local networks that --join does not name."`
	Within     time.Duration `name:"timeout" aliases:"within" env:"PEER_WITHIN" default:"10s" help:"With --once: how long to look for a peer on the network, and then to wait until it acknowledges the messages. Default: ${default}." placeholder:"DURATION"`
}

// UnsetLocks returns the flags that would restrict who receives the message, and are not set.
func (c *Cmd) UnsetLocks() []string {
	if c.Once && c.KeyFile == nil {
		return []string{"key-file"}
	}
	return nil
}

// join joins the mesh and returns what sends to it. To leave is an error if no long-running peer is
// known to have everything. What may be wrong with the network or the key is said on standard error.
//
// A value must replace the one that the mesh has, so the node that keeps one receives too. So does one that needs several links.
func (j *joining) join(trace context.Context, keyFile *string, keep bool, copies cmdflag.Copies, s *iostreams.Streams) (send sender, err error) {
	log := slog.New(slog.NewTextHandler(s.Err, &slog.HandlerOptions{Level: slog.LevelWarn, ReplaceAttr: progname.ReplaceInLog(s.Program)}))
	host, _ := os.Hostname() // without one it is called peer
	name := cmp.Or(j.Name, wire.SanitizeName(host))
	cfg := node.Config{Name: name, Interfaces: j.Interface, Join: j.Join, SendOnly: !keep, ShortLived: keep, ExpectOpen: j.ExpectOpen, Log: log}
	if copies != 0 {
		// Each message waits for its own number of copies, which overrides the other peer's default.
		cfg.Copies = node.Unsynced
	}
	err = errors.Join(cmdflag.CheckName(j.Name), cmdflag.SetGroup(&cfg, j.Group))
	if err == nil {
		cfg.Keys, err = cmdflag.OpenKeys(keyFile)
	}
	if err != nil {
		return send, err
	}
	tel := startTraces(&cfg, s.Version)
	n, err := node.Start(cfg)
	if err != nil {
		traces.Shutdown(tel, log)
		return send, cmdflag.NodeError(err)
	}
	ctx, cancel := context.WithTimeoutCause(context.Background(), j.Within, fmt.Errorf("no other peer was found within %v", j.Within))
	defer cancel()
	if err = n.WaitForPeer(ctx); err != nil {
		n.Close()
		traces.Shutdown(tel, log)
		if !errors.As(err, new(*unanswered.Error)) { // the node does not know the cause
			err = fmt.Errorf("%w; %s", err, doctor.StartAPeer)
		}
		return send, fmt.Errorf("not sent: %w", err)
	}
	pending := unacknowledged{node: n, within: j.Within}
	send.one = func(post node.Post) (api.Published, error) {
		post.Async = true
		receipt, err := n.Send(trace, post)
		if err != nil {
			return api.Published{}, fmt.Errorf("not sent: %w", err)
		}
		sent := api.Published{ID: receipt.ID(), TraceID: receipt.TraceID(), Transient: receipt.Transient, NotSampled: receipt.NotSampled}
		return sent, pending.add(&post, receipt)
	}
	send.leave = func() error {
		defer traces.Shutdown(tel, log)
		if err := pending.await(); err != nil {
			return errors.Join(err, n.Close())
		}
		ctx, cancel := context.WithTimeout(context.Background(), j.Within)
		defer cancel()
		_ = n.Flush(ctx) // Close says how many messages are left
		if err := n.Close(); err != nil {
			return fmt.Errorf("%w; it may still arrive, if a long-running peer has it", err)
		}
		return nil
	}
	return send, nil
}

// startTraces has the node's spans sent to the collector, if the environment names one.
func startTraces(cfg *node.Config, version string) *telemetry.Telemetry {
	cfg.ID = node.NewID()
	if cfg.Keys != nil {
		cfg.ID = cfg.Keys.ID()
	}
	telemetry.Quiet(cfg.Log)
	tel := telemetry.StartTraces(telemetry.Resource{ID: cfg.ID, Name: cfg.Name, Version: version}, cfg.Log)
	if tel.Enabled() {
		cfg.Telemetry = tel
	}
	return tel
}
