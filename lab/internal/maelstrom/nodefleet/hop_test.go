//go:build unix

package nodefleet

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"hearsay/internal/quantity"
	"hearsay/internal/role"
	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/watch"
)

const stampingRole = "stamping"

func TestMain(m *testing.M) {
	Main()
	role.Main(stampingRole, floodWithStamps)
	os.Exit(m.Run())
}

// floodWithStamps is a node that times each hop, from before the sender's write until after its own read. At each read it
// appends the times to the file of its argument.
func floodWithStamps() int {
	times, err := os.OpenFile(os.Args[1], os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return 1
	}
	var neighbors, values []string
	var hops []byte
	seen := map[json.Number]bool{}
	for in := bufio.NewScanner(os.Stdin); in.Scan(); {
		now := time.Now()
		var m struct {
			Src, Dest string
			Body      struct {
				Type     string
				MsgID    int `json:"msg_id"`
				Topology map[string][]string
				Message  json.Number
				Sent     int64
			}
		}
		if json.Unmarshal(in.Bytes(), &m) != nil {
			return 1
		}
		if value := m.Body.Message; value != "" && !seen[value] {
			seen[value] = true
			values = append(values, value.String())
			for _, neighbor := range neighbors {
				if neighbor != m.Src {
					fmt.Print(stamped(m.Dest, neighbor, value))
				}
			}
		}
		list := ""
		switch m.Body.Type {
		case "gossip":
			hops = fmt.Appendln(hops, now.Sub(time.Unix(0, m.Body.Sent)))
			continue
		case "topology":
			neighbors = m.Body.Topology[m.Dest]
		case "read":
			list = `,"messages":[` + strings.Join(values, ",") + "]"
			if _, err := times.Write(hops); err != nil {
				return 1
			}
			hops = nil
		}
		fmt.Printf(`{"src":%q,"dest":"c1","body":{"type":"%s_ok","in_reply_to":%d%s}}`+"\n", m.Dest, m.Body.Type, m.Body.MsgID, list)
	}
	return 0
}

func stamped(src, dest string, value json.Number) string {
	return fmt.Sprintf(`{"src":%q,"dest":%q,"body":{"type":"gossip","message":%s,"sent":%d}}`+"\n", src, dest, value, time.Now().UnixNano())
}

func must(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

// readHops returns the times in a file, in microseconds and sorted.
func readHops(b *testing.B, file string) (hops []float64) {
	text, err := os.ReadFile(file)
	must(b, err)
	for _, word := range strings.Fields(string(text)) {
		d, err := time.ParseDuration(word)
		must(b, err)
		hops = append(hops, d.Seconds()*1e6)
	}
	slices.Sort(hops)
	return hops
}

// BenchmarkHop has 25 nodes flood a grid with 100 broadcasts a second, with reads, spans and the page's model at work.
// Meanwhile one more node gets messages over a bare pipe.
func BenchmarkHop(b *testing.B) {
	const nodes = 25
	program, env, err := role.Program(stampingRole)
	must(b, err)
	byLab := filepath.Join(b.TempDir(), "lab")
	byPipe := filepath.Join(b.TempDir(), "pipe")
	w, err := watch.New(watch.Options{NoPort: true, NoForward: true})
	must(b, err)
	defer w.Close()
	f, err := New(Config{Command: fmt.Sprintf("%s %q %q", env, program, byLab), Spans: w.TakeAll})
	must(b, err)
	defer func() { must(b, f.Close()) }()
	w.Follow(f)
	must(b, f.Do(b.Context(), fleet.New(nil, nodes)))
	bare := exec.CommandContext(b.Context(), program, byPipe)
	bare.Env = append(os.Environ(), env)
	pipe, err := bare.StdinPipe()
	must(b, err)
	must(b, bare.Start())

	var sending sync.WaitGroup
	began := time.Now()
	for i := 0; b.Loop(); i++ {
		time.Sleep(time.Until(began.Add(time.Duration(i) * 10 * time.Millisecond)))
		sending.Go(func() {
			if _, err := f.Publish(b.Context(), 1+i%nodes, nil); err != nil {
				b.Error(err)
			}
		})
		_, err := fmt.Fprint(pipe, stamped("n0", "n1", "1"))
		must(b, err)
	}
	sending.Wait()
	for w.Figures().Missing > 0 && !f.Broken() {
		must(b, f.ReadAll(b.Context()))
	}
	if problems := f.Report().Problems; len(problems) > 0 {
		b.Fatal(problems)
	}
	_, err = fmt.Fprintln(pipe, `{"body":{"type":"read"}}`)
	must(b, err)
	must(b, pipe.Close())
	must(b, bare.Wait())

	hops := readHops(b, byLab)
	median := quantity.Rank(hops, 0.5)
	bareMedian := quantity.Rank(readHops(b, byPipe), 0.5)
	b.ReportMetric(median, "hop-p50-µs")
	b.ReportMetric(quantity.Rank(hops, 0.95), "hop-p95-µs")
	b.ReportMetric(bareMedian, "pipe-p50-µs")
	b.ReportMetric(median/bareMedian, "hop/pipe")
}
