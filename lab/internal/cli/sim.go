package cli

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"hearsay/internal/core/mesh"
	"hearsay/internal/quantity"
	"hearsay/lab/internal/kit/plots"
	"hearsay/lab/internal/sim"
	"hearsay/lab/internal/sim/machine"
	"hearsay/lab/internal/sim/otlp"
	"hearsay/lab/internal/sim/tell"
	"hearsay/lab/internal/view/report"
)

type simCmd struct {
	Run   simRunCmd   `cmd:"" default:"withargs" help:"Simulate one run, and print a readable summary (the default)."`
	Check simCheckCmd `cmd:"" help:"Search random fault schedules for violated guarantees."`
	Curve simCurveCmd `cmd:"" help:"Measure how many peers get the first message after 10 to 95 % have died."`
}

var errInterrupted = errors.New("interrupted: these are the results so far")

// simNetwork are the flags of what peers live in.
type simNetwork struct {
	Seed      uint64         `default:"1" help:"The random seed. The same seed always produces the same run."`
	Links     int            `default:"3" help:"How many outgoing links each peer opens."`
	Serve     int            `default:"6" help:"How many incoming links each peer accepts."`
	Latency   quantity.Range `default:"50us..250us" help:"How long a packet takes."`
	Loss      quantity.Share `default:"0%" help:"Share of packets that are lost."`
	Multicast bool           `default:"true" negatable:"" help:"Whether the simulated network delivers multicast."`
	Domains   int            `default:"1" help:"Multicast domains that the peers are divided among; peers in different domains need --join to find each other."`
	Join      bool           `help:"Give the peers a DNS name to join, which resolves to some of the peers."`
	Retain    time.Duration  `default:"10m" help:"How long peers keep messages for peers that missed them."`
	RetainMax quantity.Bytes `name:"retain-bytes" default:"1MiB" help:"Size of each peer's log."`
}

func (f *simNetwork) config() sim.Config {
	return sim.Config{
		Seed: f.Seed, Latency: f.Latency, Jitter: 0.1, Loss: f.Loss,
		NoMulticast: !f.Multicast, Domains: f.Domains, Join: f.Join,
		Links: f.Links, Serve: f.Serve, Retain: f.Retain, RetainBytes: f.RetainMax,
	}
}

// check finds what a Config takes for its defaults.
func (f *simNetwork) check() error {
	switch {
	case f.Links < 1 || f.Serve < 1:
		return fmt.Errorf("--links %d, --serve %d: at least 1", f.Links, f.Serve)
	case f.Domains < 1:
		return fmt.Errorf("--domains %d: at least 1", f.Domains)
	case f.Retain < time.Second:
		return fmt.Errorf("--retain %v: at least 1s", f.Retain)
	case f.RetainMax < 64<<10 || f.RetainMax > 1<<30:
		return fmt.Errorf("--retain-bytes %v: 64KiB to 1GiB", f.RetainMax)
	case f.Latency.Max == 0:
		return fmt.Errorf("--latency 0: the latency must be positive: use 1us for almost none")
	}
	return nil
}

type simPlan struct {
	Peers     int            `default:"1000" help:"How many peers."`
	Within    time.Duration  `default:"10s" help:"The peers start one by one within this time."`
	Messages  int            `default:"100" help:"How many messages one peer publishes while there is no fault."`
	Rate      quantity.Rate  `default:"20/s" help:"The rate of these messages."`
	Size      quantity.Bytes `default:"100B" help:"Size of a message."`
	Values    int            `help:"How many kept values one peer sets after it has published its messages. After the fault, a surviving peer does the same." placeholder:"N"`
	Transient int            `help:"How many transient messages one peer publishes after its ordinary messages. After the fault, a surviving peer does the same." placeholder:"N"`
	Kill      quantity.Share `help:"Kill this share of the peers simultaneously, such as 80%." placeholder:"SHARE"`
	Silent    bool           `help:"The killed peers' machines fail too, so their neighbors get no TCP reset."`
	At        *time.Duration `help:"When the fault happens; by default after all messages are delivered." placeholder:"DURATION"`
	Partition string         `help:"Cut the network in half: ${enum}." enum:"none,half" default:"none"`
	For       time.Duration  `help:"How long the partition, or the churn, lasts." placeholder:"DURATION"`
	Churn     quantity.Rate  `help:"Kill peers at this rate, such as 1/s, and start them again." placeholder:"RATE"`
	Siphoners int            `name:"unreachable" aliases:"siphoners" help:"How many additional peers to simulate that cannot accept incoming connections."`
	Rest      time.Duration  `help:"At the end, leave the mesh idle for this long, and count its announcements." placeholder:"DURATION"`
	Broadcast string         `enum:"plumtree,flood" default:"plumtree" help:"How messages spread: ${enum}."`
	simNetwork
}

func (f *simPlan) plan() (sim.Plan, error) {
	p := sim.Plan{
		Config: f.config(), Peers: f.Peers, Within: f.Within, Messages: f.Messages, Rate: float64(f.Rate), Size: int(f.Size),
		Kill: float64(f.Kill), Silent: f.Silent, Partition: f.Partition == "half", For: f.For,
		Churn: float64(f.Churn), Siphoners: f.Siphoners, Rest: f.Rest, Values: f.Values, Transient: f.Transient,
	}
	p.Lean = true
	p.Flood = f.Broadcast == "flood"
	if f.At != nil {
		if p.At = *f.At; p.At <= 0 {
			return p, fmt.Errorf("--at %v: choose a later time; without --at, the fault happens after all messages are delivered", p.At)
		}
	}
	if err := cmp.Or(f.check(), p.Check()); err != nil {
		return p, err
	}
	if f.Peers < pacedFrom {
		return p, machine.Enough(f.Peers, f.Siphoners, keptBytes(&p), 1)
	}
	each := pacedPeerBytes + keptBytes(&p)
	return p, machine.EnoughFor(f.Peers, f.Siphoners, each+each/3, 1) // a run may outgrow its budget
}

// keptBytes is what each peer takes for all that a plan publishes.
func keptBytes(p *sim.Plan) int64 {
	return min(int64(p.RetainBytes), int64(p.Messages)*(int64(p.Size)+machine.MessageBytes)) + spreadBytes(p)
}

// spreadBytes is what each peer takes for a plan's values and transient messages. Both kinds are published twice.
func spreadBytes(p *sim.Plan) int64 {
	const laneBytes = 16 << 10 // of a second tree and its links
	each := int64(p.Size) + machine.MessageBytes
	logged := min(int64(p.RetainBytes), 2*int64(p.Values)*each)
	table := 2 * int64(p.Values) * each
	if p.Transient == 0 {
		return logged + table
	}
	return logged + table + laneBytes + min(int64(p.RetainBytes)/mesh.TransientShare, 2*int64(p.Transient)*each)
}

type simRunCmd struct {
	simPlan
	Plots string `help:"Draw pictures of the run into this folder." placeholder:"DIR" type:"path"`
	Trace string `help:"Write the run as spans (OTLP JSON) into this file, for Jaeger." placeholder:"FILE" type:"path"`
	JSON  bool   `help:"Print one JSON object on standard output."`
}

func (c *simRunCmd) Run(ctx context.Context, s streams) error {
	p, err := c.plan()
	if err != nil {
		return misused(err)
	}
	p.Record = c.Plots != ""
	p.Sampled = c.Trace != ""
	if err := writable(c.Plots, c.Trace); err != nil {
		return misused(err)
	}
	run, err := sim.NewRun(p)
	if err != nil {
		return misused(err)
	}
	var trace *otlp.Trace
	if p.Sampled {
		trace = otlp.New(p.Seed)
		run.World.Watch(trace)
	}
	err = do(ctx, s, run)
	if err == nil && run.Stopped {
		err = errInterrupted
	}
	// What was found comes first, so that a picture that cannot be drawn does not hide it.
	err = errors.Join(err, printed(s.out, c.JSON, &run.Figures, func(w io.Writer) { tell.Account(w, run) }))
	if trace != nil {
		err = errors.Join(err, keepTrace(s.err, trace, c.Trace))
	}
	if c.Plots != "" {
		err = errors.Join(err, keepPictures(s.err, c.Plots, tell.Pictures(run)))
	}
	return err
}

// printed prints a result as JSON, or in words: in one piece, so that it is known whether it could be.
func printed(w io.Writer, asJSON bool, result any, words func(io.Writer)) error {
	if asJSON {
		return json.NewEncoder(w).Encode(result)
	}
	var b bytes.Buffer
	words(&b)
	_, err := w.Write(b.Bytes())
	return err
}

// largePagesFrom is from how many peers on large pages are worth it.
const largePagesFrom = 1000

// do carries a run out, with a bar for a person who waits, and adds what the process knows of it.
func do(ctx context.Context, s streams, run *sim.Run) error {
	bar := tell.NewProgress(s.err)
	defer bar.Done()
	if run.Plan.Peers >= largePagesFrom {
		machine.LargePages(int64(run.Plan.Peers) * machine.PeerBytes)
	}
	stopPacing := paceHeap(run.Plan.Peers, pacedPeerBytes+keptBytes(&run.Plan))
	defer stopPacing()
	began := time.Now()
	err := run.Do(func() bool {
		w := run.World
		bar.Show("%s, %.1f s, %s events/s", run.Phase, w.Now().Seconds(), quantity.Number(int(float64(w.Counts.Events)/max(time.Since(began).Seconds(), 1e-3))))
		return ctx.Err() != nil
	})
	f, took := &run.Figures, time.Since(began)
	f.WallMS = float64(took.Microseconds()) / 1e3
	f.EventsPS = float64(f.Events) / took.Seconds()
	f.RSS = machine.Resident()
	return err
}

// writable finds before a run what could not be written after it.
func writable(plots, trace string) error {
	if plots != "" {
		if err := os.MkdirAll(plots, 0o755); err != nil {
			return fmt.Errorf("--plots: %w", err)
		}
	}
	if trace == "" {
		return nil
	}
	f, err := os.Create(trace)
	if err != nil {
		return fmt.Errorf("--trace: %w", err)
	}
	return f.Close()
}

func keepTrace(w io.Writer, trace *otlp.Trace, file string) error {
	if err := report.WriteFile(file, trace.Write); err != nil {
		return fmt.Errorf("--trace: %w", err)
	}
	fmt.Fprintf(w, "%s are in %s", quantity.Count(trace.Len(), "span"), file)
	if n := trace.Forgotten(); n > 0 {
		fmt.Fprintf(w, "; %s are not: a file holds the newest %s to %s, and fewer --peers or --messages make fewer",
			quantity.Count(n, "older one"), quantity.Number(otlp.LeastSpans), quantity.Number(otlp.MaxSpans))
	}
	fmt.Fprintln(w)
	return nil
}

func keepPictures(w io.Writer, dir string, list []plots.Chart) error {
	names, err := plots.Write(dir, list...)
	if err != nil {
		return fmt.Errorf("--plots: %w", err)
	}
	if len(names) == 0 {
		names = []string{"there is nothing to draw"}
	}
	fmt.Fprintf(w, "%s are in %s: %s\n", quantity.Count(len(names), "picture"), dir, strings.Join(names, ", "))
	return nil
}
