package loopback

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// process is a child.
type process struct {
	pid     int
	addr    string
	orders  *json.Encoder
	reports *json.Decoder
	input   io.Closer // closing it ends the child
	wait    func()    // until it has ended
}

// group is the processes of one system.
type group struct {
	b       *testing.B
	system  string
	members []*process
	servers []*process // they neither publish nor read
}

func startProcess(b *testing.B, system string, upstream, env []string) *process {
	check := func(err error) {
		if err != nil {
			b.Fatalf("%s: %v", system, err)
		}
	}
	cmd := exec.Command(os.Args[0])
	cmd.Env = slices.Concat(os.Environ(), env, []string{envSystem + "=" + system, envUpstream + "=" + strings.Join(upstream, " ")})
	cmd.Stderr = os.Stderr
	in, err := cmd.StdinPipe()
	check(err)
	out, err := cmd.StdoutPipe()
	check(err)
	check(cmd.Start())
	wait := sync.OnceFunc(func() { _ = cmd.Wait() })
	b.Cleanup(func() {
		_ = in.Close() // which ends it
		if b.Failed() {
			_ = cmd.Process.Kill()
		}
		wait()
	})
	lines := bufio.NewReader(out)
	addr, err := lines.ReadString('\n')
	check(err)
	return &process{cmd.Process.Pid, strings.TrimSpace(addr), json.NewEncoder(in), json.NewDecoder(lines), in, wait}
}

func startGroup(b *testing.B, system string, size int, env ...string) *group {
	g := launchGroup(b, system, size, env...)
	form(g)
	return g
}

// launchGroup starts the processes, and does not wait for their links.
func launchGroup(b *testing.B, system string, size int, env ...string) *group {
	g := &group{b: b, system: system}
	if system == "nats" {
		g.servers = []*process{startProcess(b, "nats-server", nil, env)}
	}
	for i := range size {
		g.members = append(g.members, startProcess(b, system, g.upstream(system, i), env))
	}
	return g
}

// stop ends all processes at once, so that none repairs the loss of another.
func (g *group) stop() {
	for _, p := range g.all() {
		_ = p.input.Close()
	}
	for _, p := range g.all() {
		p.wait()
	}
}

// upstream is what member i connects to.
func (g *group) upstream(system string, i int) (addrs []string) {
	switch {
	case system == "nats":
		return []string{g.servers[0].addr}
	case i == 0:
		return nil
	case system == "nats-cluster":
		return []string{g.members[0].addr}
	case system == "tree":
		return []string{g.members[(i-1)/treeFanout].addr}
	}
	for _, p := range g.members[:min(i, 3)] {
		addrs = append(addrs, p.addr)
	}
	return addrs
}

// round is what the first publishers of a group publish together.
type round struct {
	messages, size, publishers int
	every                      time.Duration
	chatter                    int // see order
}

// result is how a round went.
type result struct {
	deliveries int
	took       time.Duration // until the last process had everything
	cpu        time.Duration // of all processes
	faults     int64         // the page faults of all processes
	wakeups    int64         // the wake-ups of all their threads
	duplicates uint64        // the copies that all processes got beyond the first
	latency    time.Duration // to the last process, the median of the timed messages
	p99        time.Duration // likewise, the 99th percentile
	chatter    int64         // transient messages that all processes got beside
}

func (r result) rate() float64 { return float64(r.deliveries) / r.took.Seconds() }

func (r result) cpuPerDelivery() float64 { return float64(r.cpu) / float64(r.deliveries) }

func (g *group) tell(p *process, o order) {
	if err := p.orders.Encode(o); err != nil {
		g.b.Fatal(err)
	}
}

func (g *group) hear(p *process) (r report) {
	if err := p.reports.Decode(&r); err != nil {
		g.b.Fatal(err)
	}
	return r
}

func (g *group) all() []*process { return slices.Concat(g.members, g.servers) }

func (g *group) run(r round) (res result) {
	each := r.messages / r.publishers
	for i, p := range g.all() {
		o := order{Expect: each * r.publishers, Size: r.size, Every: r.every, Chatter: r.chatter}
		if i < r.publishers {
			o.Publish = each
			o.Expect -= each
		}
		if i >= len(g.members) {
			o.Expect = 0
		}
		res.deliveries += o.Expect
		g.tell(p, o)
		g.hear(p)
	}
	began := time.Now()
	for _, p := range g.members[:r.publishers] {
		g.tell(p, order{})
	}
	var lastAt int64
	latest := make([]int64, each)
	for _, p := range g.all() {
		report := g.hear(p)
		lastAt = max(lastAt, report.LastAt)
		for i, latency := range report.Latencies {
			latest[i] = max(latest[i], latency)
		}
	}
	for _, p := range g.all() {
		g.tell(p, order{})
		report := g.hear(p)
		res.cpu += report.CPU
		res.faults += report.Faults
		res.wakeups += report.Wakeups
		res.duplicates += report.Duplicates
		res.chatter += report.Chatter
	}
	res.took = time.Duration(lastAt - began.UnixNano())
	res.latency = time.Duration(median(latest))
	if r.every > 0 {
		res.p99 = time.Duration(p99(latest))
	}
	return res
}

// reportMemory reports the most memory that a process has had resident, and the anonymous memory that it has now.
func (g *group) reportMemory(name string, p *process) {
	g.b.ReportMetric(g.mebibytes(p, "VmHWM:"), name+"-MiB")
	g.b.ReportMetric(g.mebibytes(p, "RssAnon:"), name+"-anonymous-MiB")
}

// mebibytes reads a field of /proc/PID/status.
func (g *group) mebibytes(p *process, field string) float64 {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.pid))
	if err != nil {
		g.b.Fatal(err)
	}
	_, line, _ := strings.Cut(string(status), field)
	var kib float64
	if _, err := fmt.Sscan(line, &kib); err != nil {
		g.b.Fatal(err)
	}
	return kib / 1024
}

func median[T int64 | float64](of []T) T { return slices.Sorted(slices.Values(of))[len(of)/2] }
