package integration_test

import (
	"bytes"
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io"
	"net/url"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"hearsay/internal/nightly"
	"hearsay/peer/node"
)

var loadFor = flag.Duration("load.for", 15*time.Second, "how long each load of TestLoad lasts")

// What compose.yaml lets through to Jaeger.
const (
	traceBurst = 1000
	traceLimit = 10 // a second
)

// load is messages of 100 bytes, typed into some of the peers.
type load struct {
	peers, publishers int
	rate              int // messages a second, of all publishers together
}

// The compose stack under more messages than Jaeger could keep. Nothing restarts, Jaeger and the lab go on answering, there are
// fewer traces and each is whole, and the heals and dials from before the load stay.
//
//	load ─► peer-1 … peer-N ───► otel-collector ─┬─► jaeger
//	                                             └─► lab
//
// It does not run beside other tests: it takes the machine.
func TestLoad(t *testing.T) {
	nightly.Only(t)
	for _, l := range []load{{peers: 20, publishers: 4, rate: 200}, {peers: 6, publishers: 1, rate: 5000}} {
		t.Run(fmt.Sprintf("%d peers at %d a second", l.peers, l.rate), func(t *testing.T) { testLoad(t, l) })
	}
}

func testLoad(t *testing.T, l load) {
	s := startStack(t, fmt.Sprint("load", l.peers), l.peers+1)
	earlier := s.killOne()
	defer s.wantNoRestart()

	begun := time.Now()
	var typists sync.WaitGroup
	each := int(loadFor.Seconds() * float64(l.rate/l.publishers))
	for _, p := range s.peers[:l.publishers] {
		keyboard := s.attach(p)
		typists.Go(func() {
			if err := typeLines(keyboard, each, l.rate/l.publishers); err != nil {
				t.Errorf("type into %s: %v", p.status.Name, err)
			}
		})
	}
	slowest := s.keepAsking(begun.Add(*loadFor))
	typists.Wait()
	typed := time.Since(begun)
	quiet := s.peers[len(s.peers)-1]
	sent := s.send(quiet, "a person's message")
	messages := each * l.publishers
	t.Logf("%d messages were typed in %v; the slowest answer of Jaeger or the lab took %v", messages, typed.Round(time.Second), slowest.Round(time.Millisecond))
	s.awaitEach("every message", func(status node.Status) error {
		if m := status.Messages; m.Published+m.Delivered != uint64(messages+1) {
			return fmt.Errorf("it has published %d and delivered %d of %d", m.Published, m.Delivered, messages+1)
		}
		return nil
	})
	took := time.Since(begun)

	s.awaitWhole(sent.TraceID)
	traces := s.awaitAllWhole(quiet, s.peers[:l.publishers], begun, begun.Add(took))
	t.Logf("%d messages have a trace, and each is whole", traces)
	// Publishers that begin together each spend the burst until they hear of the others' traces.
	if most := traceBurst*3/2 + traceLimit*int(took.Seconds()); traces < min(messages, traceBurst) || traces > most {
		t.Errorf("%d of %d messages have a trace, want %d to %d", traces, messages, traceBurst, most)
	}
	for _, id := range earlier {
		if _, err := s.jaeger.trace(id); err != nil {
			t.Errorf("a heal or dial from before the load is gone: %v", err)
		}
	}
}

// killOne kills the peer that the most others have dialled, and returns the traces of heals and dials so far.
func (s *stack) killOne() (traces []string) {
	s.t.Helper()
	victim := slices.MaxFunc(s.peers, func(a, b replica) int { return a.status.Slots.In - b.status.Slots.In })
	s.docker.must(s.t, "docker", "kill", victim.id)
	s.peers = slices.DeleteFunc(s.peers, func(p replica) bool { return p.id == victim.id })
	for _, operation := range []string{"heal", "dial"} {
		eventually(s.t, patience, "a trace of a "+operation, func() error {
			before := len(traces)
			for _, p := range s.peers {
				found, err := s.jaeger.search(p.service(), operation)
				if err != nil {
					return err
				}
				for _, t := range found {
					traces = append(traces, t.TraceID)
				}
			}
			if len(traces) == before {
				return errors.New("there is none")
			}
			return nil
		})
	}
	return traces
}

// attach returns a peer's standard input.
func (s *stack) attach(p replica) io.Writer {
	s.t.Helper()
	cmd := exec.CommandContext(s.t.Context(), "docker", "attach", "--sig-proxy=false", p.id)
	keyboard, err := cmd.StdinPipe()
	must(s.t, "attach", err)
	must(s.t, "attach", cmd.Start())
	s.t.Cleanup(func() { _ = cmd.Wait() }) // the test's context has killed it
	return keyboard
}

// typeLines writes n lines of 100 bytes, rate of them a second.
func typeLines(to io.Writer, n, rate int) error {
	var lines bytes.Buffer
	for begun, typed := time.Now(), 0; typed < n; time.Sleep(10 * time.Millisecond) {
		due := min(n, int(time.Since(begun).Seconds()*float64(rate)))
		for ; typed < due; typed++ {
			fmt.Fprintf(&lines, "%0100d\n", typed)
		}
		if _, err := lines.WriteTo(to); err != nil {
			return err
		}
	}
	return nil
}

// keepAsking searches in Jaeger and asks the lab every two seconds, and returns how long the slowest answer took.
func (s *stack) keepAsking(until time.Time) (slowest time.Duration) {
	ask := func(who string, question func() error) {
		begun := time.Now()
		err := question()
		took := time.Since(begun)
		if err != nil || took > patience {
			s.t.Errorf("%s does not answer, after %v: %v", who, took, err)
		}
		slowest = max(slowest, took)
	}
	for ; time.Now().Before(until) && !s.t.Failed(); time.Sleep(2 * time.Second) {
		ask("Jaeger", func() error {
			_, err := s.jaeger.find(query{service: s.peers[0].service()}, 20)
			return err
		})
		ask("the lab", func() error { return s.lab.get("/api/status", &labStatus{}) })
	}
	return slowest
}

// awaitAllWhole waits until every trace of a message is whole, and counts them. It looks for them at the publishers and at
// one receiver, so that it also finds a fragment that lacks either.
func (s *stack) awaitAllWhole(receiver replica, publishers []replica, from, to time.Time) int {
	s.t.Helper()
	// Jaeger builds an answer in memory, so each is for a few seconds only.
	const window, most = 2 * time.Second, 5000
	queries := []query{{service: receiver.service(), operation: processSpan}}
	for _, p := range publishers {
		queries = append(queries, query{service: p.service(), operation: publishSpan})
	}
	seen := map[string]bool{}
	check := func(search url.Values) error {
		traces, err := s.jaeger.get("/api/traces?" + search.Encode())
		for _, t := range traces {
			seen[t.TraceID] = true
			err = cmp.Or(err, whole(t, len(s.peers)))
		}
		return err
	}
	for at := from; at.Before(to); at = at.Add(window) {
		for _, q := range queries {
			search := q.values(most)
			search.Set("start", strconv.FormatInt(at.UnixMicro(), 10))
			search.Set("end", strconv.FormatInt(at.Add(window).UnixMicro(), 10))
			eventually(s.t, 2*patience, "every trace is whole", func() error { return check(search) })
		}
	}
	return len(seen)
}

// wantNoRestart fails for each container that has ended or was started again, and logs the memory of all.
func (s *stack) wantNoRestart() {
	s.t.Helper()
	ids := strings.Fields(s.do("ps", "--quiet", "jaeger", "otel-collector", "lab"))
	if len(ids) != 3 {
		s.t.Errorf("%d of Jaeger, the collector and the lab run", len(ids))
	}
	for _, p := range s.peers {
		ids = append(ids, p.id)
	}
	inspect := []string{"inspect", "--format", "{{.Name}} {{.State.Status}} {{.RestartCount}}"}
	for line := range strings.Lines(s.docker.must(s.t, "docker", append(inspect, ids...)...)) {
		if !strings.HasSuffix(line, " running 0\n") {
			s.t.Errorf("want a container that runs and was never restarted: %s", line)
		}
	}
	stats := []string{"stats", "--no-stream", "--format", "{{.Name}} {{.MemUsage}}"}
	s.t.Logf("memory:\n%s", strings.ReplaceAll(s.docker.must(s.t, "docker", append(stats, ids...)...), s.project+"-", ""))
}
