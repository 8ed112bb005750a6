package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"hearsay/internal/core/wire"
	"hearsay/peer/api"
	"hearsay/peer/cli/internal/exit"
	"hearsay/peer/node"
)

func TestValuesAreSetReadAndDeleted(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	addr := freeAddr(t)
	sh.startPeer("ann", "--listen", addr)
	sh.refuses(exit.Failed, "no kept value", "get", "#")
	first := sh.want("id ", "send", "--topic", "temp/out", "--keep", "--id", "7", "-18.5")
	sh.want(first, "send", "--topic", "temp/out", "--keep", "--id", "7", "-18.5")
	sh.refuses(exit.Failed, "use a new id", "send", "--topic", "temp/in", "--keep", "--id", "7", "-18.5")
	sh.pipe("19\n20\n", "send", "--topic", "temp/in", "--keep", "--lines")
	sh.start("get", "temp/+").wantOutput("temp/in: 20\ntemp/out: -18.5\n")
	sh.refuses(exit.Failed, "2 match", "get", "--raw", "temp/+")

	sh.send("--once", "--group", "none", "--interface", "lo", "--join", addr, "--topic", "temp/in", "--header", "unit=C", "--keep", "21")
	sh.send("--topic", "temp/out", "--keep", "")
	out := sh.want(`"topic":"temp/in","headers":{"unit":"C"},"text":"21","kept":true`, "get", "--json", "temp/#")
	if strings.Count(out, "\n") != 1 {
		t.Errorf("after the deletion: %s", out)
	}
}

func TestBadTopicsAreRefusedWithoutAPeer(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	long := strings.Repeat("x", wire.MaxBody)
	for says, args := range map[string][]string{
		"the topic is empty":       {"send", "--topic", "", "x"},
		"is not UTF-8":             {"send", "--topic", "\xff", "x"},
		"has a wildcard":           {"send", "--topic", "a/#", "--once", "x"},
		"the limit is 255":         {"send", "--topic", long[:256], "--lines"},
		"the limit is 4096":        {"send", "--topic", "a", "--header", "k=" + long[:4096], "x"},
		"the limit is 65536":       {"send", "--topic", "a", long},
		"give --topic once":        {"send", "--topic", "a", "--topic", "b", "x"},
		"need a topic":             {"send", "--keep", "x"},
		"write KEY=VALUE":          {"send", "--topic", "a", "--header", "k", "x"},
		"must be the last":         {"get", "#/a"},
		"it must be a whole level": {"listen", "--topic", "a+"},
		"--count must be":          {"listen", "--count", "0"},
		"--exec is empty":          {"listen", "--exec", ""},
	} {
		sh.refuses(exit.BadUsage, says, append(args, "--socket", filepath.Join(sh.tmp, "none"))...)
	}
}

func TestManyLinesKeepTheirOrderAndNumbers(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	const count = 2*api.MaxBatchLines + 1
	reader := sh.listen("--count", fmt.Sprint(count))
	var input, want strings.Builder
	for i := range count {
		if i == 20000 {
			input.WriteString(strings.Repeat("x", wire.MaxBody) + "\n") // which would fit without a topic
		}
		text := strings.Repeat(fmt.Sprint(i), i%20)
		input.WriteString(text + "\r\r\n")
		want.WriteString("ann [t]: " + text + `\r` + "\n")
	}
	j, code := sh.pipe(input.String(), "send", "--lines", "--json", "--topic", "t")
	if code != exit.Failed || strings.Count(j.out.String(), "\n") != count || !strings.Contains(j.errs.String(), "line 20001 was not sent") {
		t.Errorf("exit %d, %d IDs: %s", code, strings.Count(j.out.String(), "\n"), j.errs.String())
	}
	reader.wantOutput(want.String())
}

func TestLinesGoThroughSlowAndEarlierPeers(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	var got []string
	// It takes one line of each batch, as under backpressure.
	takeOne := func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		first, rest, _ := bytes.Cut(body, newline)
		mu.Lock()
		defer mu.Unlock()
		got = append(got, strings.TrimSuffix(string(first), "\r"))
		if len(rest) > 0 {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		_ = json.NewEncoder(w).Encode(api.Batch{Count: 1})
	}
	for _, batches := range []bool{true, false} {
		mux := http.NewServeMux()
		mux.HandleFunc("/messages", func(w http.ResponseWriter, r *http.Request) {
			if batches {
				w.Header().Set("Batch-Lines", "16384")
			}
			takeOne(w, r)
		})
		if batches {
			mux.HandleFunc("/publish/lines", takeOne)
		}
		server := httptest.NewServer(mux)
		j, _ := newShell(t).pipe("a\nb\nc", "send", "--lines", "--via", server.URL)
		j.wantOutput("3 sent\n")
		server.Close()
	}
	if want := []string{"a", "b", "c", "a", "b", "c"}; !slices.Equal(got, want) {
		t.Errorf("the peers got %q", got)
	}
}

// BenchmarkSendLines gives the rate of `peer send --lines` as a share of that of the peer's own standard input. Each is timed
// from the first byte until a neighbor has the last message.
func BenchmarkSendLines(b *testing.B) {
	const count = 500_000
	input := strings.Repeat(strings.Repeat("x", 100)+"\n", count)
	neighbor, err := node.Start(node.Config{Listen: freeAddr(b), NoMulticast: true})
	must(b, err)
	defer func() { _ = neighbor.Close() }()
	sub := neighbor.Subscribe()
	sh := newShell(b)
	stdin, toPeer, err := os.Pipe()
	must(b, err)
	peer := sh.preparePeer("ann", "--join", neighbor.Addr().String())
	peer.cmd.Stdin = stdin
	peer.start().waitFor("msg=API").waitFor("link up")
	measure := func(send func()) time.Duration {
		begin := time.Now()
		var sender sync.WaitGroup
		defer sender.Wait()
		sender.Go(send)
		for got := 0; got < count; {
			batch, err := sub.Next(b.Context())
			must(b, err)
			for _, m := range batch {
				got += 1 + int(m.Missed)
			}
		}
		return time.Since(begin)
	}
	own := func() { _, _ = io.WriteString(toPeer, input) }
	measure(own) // fills the logs
	var direct, through time.Duration
	for b.Loop() {
		direct += measure(own)
		through += measure(func() { sh.pipe(input, "send", "--lines") })
	}
	b.ReportMetric(float64(b.N*count)/direct.Seconds(), "stdin-msgs/s")
	b.ReportMetric(float64(b.N*count)/through.Seconds(), "send-msgs/s")
	b.ReportMetric(direct.Seconds()/through.Seconds(), "ratio")
}
