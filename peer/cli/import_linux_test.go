package cli

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
	"unicode/utf16"

	"hearsay/peer/api"
	"hearsay/peer/cli/internal/exit"
	"hearsay/peer/internal/format/importline"
)

func setLine(topic, text string) string {
	return fmt.Sprintf(`{"topic":%q,"text":%q,"keep":true}`+"\n", topic, text)
}

// imports runs an import that must succeed and print the summary.
func (sh shell) imports(input, summary string, flags ...string) {
	sh.t.Helper()
	j, _ := sh.pipe(input, append([]string{"send", "--import"}, flags...)...)
	j.wantOutput(summary + "\n")
}

func TestAnExportIsRestoredExactly(t *testing.T) {
	t.Parallel()
	from, to := newShell(t), newShell(t)
	from.startPeer("ann")
	to.startPeer("bob", "--data", t.TempDir())
	from.send("--topic", "a/é <&>", "--header", "k=1", "--header", "b=\"", "--header", "k=2", "--keep", "one\ntwo\u202e")
	from.pipe("\xff\x00\r\n", "send", "--topic", "binary", "--keep", "--raw")
	export := from.want("base64", "get", "--json", "#")
	content := func(sh shell) (list []string) {
		for line := range strings.Lines(sh.want("", "get", "--json", "#")) {
			var m api.Message
			must(t, json.Unmarshal([]byte(line), &m))
			list = append(list, fmt.Sprintf("%q %q %q", m.Topic, m.AllHeaders(), m.Payload()))
		}
		return list
	}
	windows := "\ufeff\r\n" + strings.ReplaceAll(strings.TrimSpace(export), "\n", "\r\n \r\n")
	powerShell, err := binary.Append(nil, binary.LittleEndian, utf16.Encode([]rune(windows)))
	must(t, err)
	for _, file := range []string{export, windows, string(powerShell)} {
		to.imports(file, "2 set")
		if got, want := content(to), content(from); !slices.Equal(got, want) {
			t.Errorf("restored %s, want %s", got, want)
		}
		to.want("2 deleted", "delete", "--yes", "#")
	}
}

func TestWhatListenPrintsIsImportedAsItComes(t *testing.T) {
	t.Parallel()
	from, to := newShell(t), newShell(t)
	from.startPeer("ann")
	to.startPeer("bob")
	read, write, err := os.Pipe()
	must(t, err)
	importing := to.prepare("send", "--import")
	importing.cmd.Stdin = read
	importing.start()
	listening := from.prepare("listen", "--json")
	listening.cmd.Stdout = write
	listening.start().waitFor("msg=listening")
	must(t, write.Close())
	must(t, read.Close())
	reader := to.listen("--count", "4")
	from.imports(setLine("a", "1")+setLine("a", "2")+`{"text":"plain"}`+"\n"+setLine("a", ""), "2 set, 1 deleted, 1 sent")
	reader.wantOutput("bob [a]: 1\nbob [a]: 2\nbob: plain\nbob [a]: \n")
	listening.end(os.Interrupt)
	importing.wantOutput("2 set, 1 deleted, 1 sent\n")
}

func TestABadLineStopsTheImport(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	addr := freeAddr(t)
	sh.startPeer("ann", "--listen", addr)
	const count = 3000 // several requests
	var good strings.Builder
	for i := range count {
		good.WriteString(setLine("many", fmt.Sprintf("%01000d", i)) + "\n")
	}
	for _, bad := range []string{"oops", strings.Repeat("x", 2*importline.MaxBytes)} {
		j, code := sh.pipe(good.String()+bad+"\n"+setLine("many", "late"), "send", "--import", "--json")
		if code != exit.Failed || !strings.Contains(j.errs.String(), "line 6001, with 3000 set") || !strings.Contains(j.out.String(), `"line":6001`) {
			t.Errorf("exit %d: %s%s", code, j.out.String(), j.errs.String())
		}
		sh.want("02999\n", "get", "many")
	}
	j, code := sh.pipe(setLine("once", "1")+"{", "send", "--import", "--once", "--group", "none", "--interface", "lo", "--join", addr)
	if code != exit.Failed || !strings.Contains(j.errs.String(), "line 2, with 1 set") {
		t.Errorf("exit %d: %s", code, j.errs.String())
	}
	sh.want("once: 1", "get", "once")
	keyed := `{"text":"a","idempotency_key":"k"}` + "\n"
	if j, _ := sh.pipe(keyed+keyed+"{", "send", "--import"); !strings.Contains(j.errs.String(), "1 skipped as duplicates before it: ") {
		t.Errorf("after a repeated line it says %s", j.errs.String())
	}
	sh.imports("", "0 sent")
	sh.refuses(exit.BadUsage, "--import < FILE", "send", "--import", "prices.jsonl")
	sh.refuses(exit.BadUsage, "its own topic", "send", "--import", "--keep")
}

func TestImportsGoThroughSlowAndEarlierPeers(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	var got []string
	// It takes one line of each request, as under backpressure.
	takeOne := func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		first, rest, _ := bytes.Cut(body, newline)
		mu.Lock()
		defer mu.Unlock()
		var result api.Imported
		if len(first) > 0 {
			got = append(got, r.URL.Query().Get("topic")+string(first))
			result = api.Imported{Count: 1, Set: 1}
		}
		if len(rest) > 0 {
			result.Line = 2
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		_ = json.NewEncoder(w).Encode(result)
	}
	input := setLine("a", "1") + setLine("b", "2")
	for _, route := range []string{"/publish", "/import"} {
		mux := http.NewServeMux()
		mux.HandleFunc(route, takeOne)
		server := httptest.NewServer(mux)
		newShell(t).imports(input, "2 set", "--via", server.URL)
		server.Close()
	}
	if want := strings.Fields("a1 b2 " + input); !slices.Equal(got, want) {
		t.Errorf("the peers got %q", got)
	}
}

func TestDeleteAsksBeforeAWildcard(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	input := setLine("other", "1")
	for i := range 2 * deletionsAtOnce {
		input += setLine(fmt.Sprint("p/", i), "1")
	}
	sh.imports(input, "1025 set")
	sh.start("delete", "p/0", "p/none").wantOutput("1 deleted\n")
	sh.start("delete", "none/#").wantOutput("0 deleted\n")
	sh.refuses(exit.BadUsage, "--yes", "delete", "p/#")
	for _, answer := range []string{"n\n", "\n"} {
		if j, code := sh.pipe(answer, "delete", "p/+"); code != exit.Failed || !strings.Contains(j.errs.String(), "these 1023 values") {
			t.Errorf("after %q: exit %d, %s", answer, code, j.errs.String())
		}
	}
	j, _ := sh.pipe("Yes\r\n", "delete", "p/#")
	j.wantOutput("1023 deleted\n")
	sh.start("get", "#").wantOutput("other: 1\n")
}

// BenchmarkImport gives the rate of `peer send --import` as a share of that of `peer send --lines`. Both send 100 bytes in each
// message to a new peer with a data folder, and are timed until all is synced. The import is an export of another peer.
func BenchmarkImport(b *testing.B) {
	const count = 100_000
	text := strings.Repeat("x", 100)
	type cost struct{ wall, cpu float64 } // in seconds; the CPU time is that of both processes
	measure := func(sum *cost, input, flag string, then func(shell)) {
		sh := newShell(b)
		peer := sh.startPeer("ann", "--data", b.TempDir(), "--retain-bytes", "512MiB", "--quiet")
		sh.want("0 deleted", "delete", "none") // a new peer first waits for values
		begin := time.Now()
		j, code := sh.pipe(input, "send", flag)
		sum.wall += time.Since(begin).Seconds()
		if code != exit.OK || !strings.HasPrefix(j.out.String(), fmt.Sprint(count)) {
			b.Fatalf("exit %d: %s%s", code, j.out.String(), j.errs.String())
		}
		then(sh)
		peer.end(os.Kill)
		for _, process := range []*os.ProcessState{peer.cmd.ProcessState, j.cmd.ProcessState} {
			sum.cpu += (process.UserTime() + process.SystemTime()).Seconds()
		}
	}
	var values strings.Builder
	for i := range count {
		values.WriteString(setLine(fmt.Sprint("prices/", i), text))
	}
	var export string
	measure(new(cost), values.String(), "--import", func(sh shell) { export = sh.want("", "get", "--json", "#") })
	var plain, imported cost
	for b.Loop() {
		measure(&plain, strings.Repeat(text+"\n", count), "--lines", func(shell) {})
		measure(&imported, export, "--import", func(shell) {})
	}
	b.ReportMetric(float64(b.N*count)/plain.wall, "lines/s")
	b.ReportMetric(float64(b.N*count)/imported.wall, "values/s")
	b.ReportMetric(plain.wall/imported.wall, "ratio")
	b.ReportMetric(plain.cpu/imported.cpu, "cpu-ratio")
}
