package loopback

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"os"
	"runtime/pprof"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// A child is the test binary, started again with these variables.
const (
	envSystem   = "LOOPBACK_SYSTEM"
	envUpstream = "LOOPBACK_UPSTREAM" // the addresses to connect to
	envGroup    = "LOOPBACK_GROUP"    // a multicast group on lo, which peers use instead of those addresses
	envLogBytes = "LOOPBACK_LOG_BYTES"
	envProfile  = "LOOPBACK_PROFILE" // a folder into which each child writes a CPU profile
)

// roundFor is how long a child waits for the messages of a round.
const roundFor = 2 * time.Minute

func TestMain(m *testing.M) {
	system := os.Getenv(envSystem)
	if system == "" {
		os.Exit(m.Run())
	}
	runChild(system, strings.Fields(os.Getenv(envUpstream)))
}

// member is one process of a system.
type member interface {
	addr() string
	publish(message []byte)
	flush() // sends what publish may have buffered
}

// order is what the benchmark tells a child. The child answers twice: when it is ready, and with a report.
type order struct {
	Publish int           // so many messages, after a second order
	Expect  int           // so many from others
	Size    int           // of a message, in bytes
	Every   time.Duration // between two messages, which are timed then; zero is as fast as can be
	Callers int           // publish at the same time; zero is one
	Chatter int           // transient messages a second, which a peer publishes meanwhile

	// An order with one of these has one answer.
	Answer  string // it answers requests on this topic from now on
	Ask     string // it makes Publish requests on this topic, one after another
	Members int    // it reports its links in a group of this size
}

// report is what a child did for an order.
type report struct {
	LastAt     int64   // when the last message came, in Unix nanoseconds
	Latencies  []int64 // of timed messages
	CPU        time.Duration
	Faults     int64  // page faults
	Wakeups    int64  // how often a thread has gone to sleep
	Duplicates uint64 // copies of messages that a peer got beyond the first
	Chatter    int64  // transient messages that came beside those of the round
	Links      string // see linker
	Ready      bool
}

// counter counts the messages of a round.
type counter struct {
	mu     sync.Mutex
	order  order
	count  int
	report report
	done   chan struct{}

	chatter atomic.Int64
}

func (c *counter) begin(o order) <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.order = o
	c.count = 0
	c.report = report{}
	c.done = make(chan struct{})
	if o.Expect == 0 {
		close(c.done)
	}
	return c.done
}

// add counts n messages. Each is what message returns for its index.
func (c *counter) add(n int, message func(int) []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.order.Every > 0 {
		now := time.Now().UnixNano()
		for i := range n {
			sent := int64(binary.BigEndian.Uint64(message(i)))
			c.report.Latencies = append(c.report.Latencies, now-sent)
		}
	}
	c.count += n
	if n > 0 && c.count == c.order.Expect {
		c.report.LastAt = time.Now().UnixNano()
		close(c.done)
	}
}

func runChild(system string, upstream []string) {
	defer profile()()
	var heard counter
	m := systems[system](upstream, &heard)
	fmt.Println(m.addr())
	in := json.NewDecoder(os.Stdin)
	out := json.NewEncoder(os.Stdout)
	for {
		var o order
		if in.Decode(&o) != nil {
			return
		}
		if o.Answer != "" || o.Ask != "" {
			must(out.Encode(serveRequests(m.(requester), o)))
			continue
		}
		if o.Members > 0 {
			must(out.Encode(reportLinks(m, o.Members)))
			continue
		}
		done := heard.begin(o)
		before := usage(m)
		must(out.Encode(report{}))
		if o.Publish > 0 {
			must(in.Decode(&order{}))
			publish(m, o)
		}
		select {
		case <-done:
		case <-time.After(roundFor):
			must(fmt.Errorf("%s did not get all %d messages within %v", system, o.Expect, roundFor))
		}
		must(out.Encode(heard.report))
		must(in.Decode(&order{})) // all others are done, too
		after := usage(m)
		must(out.Encode(report{
			CPU: after.CPU - before.CPU, Faults: after.Faults - before.Faults, Wakeups: after.Wakeups - before.Wakeups,
			Duplicates: after.Duplicates - before.Duplicates, Chatter: heard.chatter.Swap(0),
		}))
	}
}

// publish makes one call for each message.
func publish(m member, o order) {
	if o.Callers > 1 {
		publishTogether(m, o)
		return
	}
	if o.Chatter > 0 {
		defer m.(peer).chat(o.Chatter)()
	}
	message := make([]byte, o.Size)
	began := time.Now()
	for i := range o.Publish {
		if o.Every == 0 {
			m.publish(message)
			continue
		}
		time.Sleep(time.Until(began.Add(time.Duration(i) * o.Every)))
		binary.BigEndian.PutUint64(message, uint64(time.Now().UnixNano()))
		m.publish(message)
		m.flush()
	}
	m.flush()
}

// usage returns what this process has used so far.
func usage(m member) report {
	var u syscall.Rusage
	must(syscall.Getrusage(syscall.RUSAGE_SELF, &u))
	cpu := time.Duration(u.Utime.Nano() + u.Stime.Nano())
	used := report{CPU: cpu, Faults: int64(u.Minflt + u.Majflt), Wakeups: int64(u.Nvcsw)} //nolint:unconvert // they are int32 on arm
	if p, ok := m.(peer); ok {
		status, err := p.node.Status(context.Background())
		must(err)
		used.Duplicates = status.Messages.Duplicates
	}
	return used
}

// profile profiles the child if envProfile asks for it, and returns what ends that.
func profile() (stop func()) {
	folder := os.Getenv(envProfile)
	if folder == "" {
		return func() {}
	}
	file, err := os.CreateTemp(folder, os.Getenv(envSystem)+"-*.pprof")
	must(err)
	must(pprof.StartCPUProfile(file))
	return pprof.StopCPUProfile
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}
