package send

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
	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
	"hearsay/peer/internal/format/importline"
)

func setLine(topic, text string) string {
	return fmt.Sprintf(`{"topic":%q,"text":%q,"keep":true}`+"\n", topic, text)
}

func TestAnExportIsRestoredExactly(t *testing.T) {
	t.Parallel()
	from, to := clitest.NewShell(t), clitest.NewShell(t)
	from.StartPeer("ann")
	to.StartPeer("bob", "--data", t.TempDir())
	from.Send("--topic", "a/é <&>", "--header", "k=1", "--header", "b=\"", "--header", "k=2", "--keep", "one\ntwo\u202e")
	from.Pipe("\xff\x00\r\n", "send", "--topic", "binary", "--keep", "--raw")
	export := from.Want("base64", "get", "--json", "#")
	content := func(sh clitest.Shell) (list []string) {
		for line := range strings.Lines(sh.Want("", "get", "--json", "#")) {
			var m api.Message
			clitest.Must(t, json.Unmarshal([]byte(line), &m))
			list = append(list, fmt.Sprintf("%q %q %q", m.Topic, m.AllHeaders(), m.Payload()))
		}
		return list
	}
	windows := "\ufeff\r\n" + strings.ReplaceAll(strings.TrimSpace(export), "\n", "\r\n \r\n")
	powerShell, err := binary.Append(nil, binary.LittleEndian, utf16.Encode([]rune(windows)))
	clitest.Must(t, err)
	for _, file := range []string{export, windows, string(powerShell)} {
		to.Imports(file, "2 set")
		if got, want := content(to), content(from); !slices.Equal(got, want) {
			t.Errorf("restored %s, want %s", got, want)
		}
		to.Want("2 deleted", "delete", "--yes", "#")
	}
}

func TestWhatListenPrintsIsImportedAsItComes(t *testing.T) {
	t.Parallel()
	from, to := clitest.NewShell(t), clitest.NewShell(t)
	from.StartPeer("ann")
	to.StartPeer("bob")
	read, write, err := os.Pipe()
	clitest.Must(t, err)
	importing := to.Prepare("send", "--import")
	importing.Cmd.Stdin = read
	importing.Start()
	listening := from.Prepare("listen", "--json")
	listening.Cmd.Stdout = write
	listening.Start().WaitFor("msg=listening")
	clitest.Must(t, write.Close())
	clitest.Must(t, read.Close())
	reader := to.Listen("--count", "4")
	from.Imports(setLine("a", "1")+setLine("a", "2")+`{"text":"plain"}`+"\n"+setLine("a", ""), "2 set, 1 deleted, 1 sent")
	reader.WantOutput("bob [a]: 1\nbob [a]: 2\nbob: plain\nbob [a]: \n")
	listening.End(os.Interrupt)
	importing.WantOutput("2 set, 1 deleted, 1 sent\n")
}

func TestABadLineStopsTheImport(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	addr := clitest.FreeAddr(t)
	sh.StartPeer("ann", "--listen", addr)
	const count = 3000 // several requests
	var good strings.Builder
	for i := range count {
		good.WriteString(setLine("many", fmt.Sprintf("%01000d", i)) + "\n")
	}
	for _, bad := range []string{"oops", strings.Repeat("x", 2*importline.MaxBytes)} {
		j, code := sh.Pipe(good.String()+bad+"\n"+setLine("many", "late"), "send", "--import", "--json")
		if code != exit.Failed || !strings.Contains(j.Errs.String(), "line 6001, with 3000 set") || !strings.Contains(j.Out.String(), `"line":6001`) {
			t.Errorf("exit %d: %s%s", code, j.Out.String(), j.Errs.String())
		}
		sh.Want("02999\n", "get", "many")
	}
	j, code := sh.Pipe(setLine("once", "1")+"{", "send", "--import", "--once", "--group", "none", "--interface", "lo", "--join", addr)
	if code != exit.Failed || !strings.Contains(j.Errs.String(), "line 2, with 1 set") {
		t.Errorf("exit %d: %s", code, j.Errs.String())
	}
	sh.Want("once: 1", "get", "once")
	keyed := `{"text":"a","idempotency_key":"k"}` + "\n"
	if j, _ := sh.Pipe(keyed+keyed+"{", "send", "--import"); !strings.Contains(j.Errs.String(), "1 skipped as duplicates before it: ") {
		t.Errorf("after a repeated line it says %s", j.Errs.String())
	}
	sh.Imports("", "0 sent")
	sh.Refuses(exit.BadUsage, "--import < FILE", "send", "--import", "prices.jsonl")
	sh.Refuses(exit.BadUsage, "its own topic", "send", "--import", "--keep")
}

func TestImportsGoThroughASlowPeer(t *testing.T) {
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
			got = append(got, string(first))
			result = api.Imported{Count: 1, Set: 1}
		}
		if len(rest) > 0 {
			result.Line = 2
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		_ = json.NewEncoder(w).Encode(result)
	}
	input := setLine("a", "1") + setLine("b", "2")
	mux := http.NewServeMux()
	mux.HandleFunc("/import", takeOne)
	server := httptest.NewServer(mux)
	defer server.Close()
	clitest.NewShell(t).Imports(input, "2 set", "--via", server.URL)
	if want := strings.Fields(input); !slices.Equal(got, want) {
		t.Errorf("the peers got %q", got)
	}
}

func TestDeleteAsksBeforeAWildcard(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.StartPeer("ann")
	input := setLine("other", "1")
	for i := range 2 * deletionsAtOnce {
		input += setLine(fmt.Sprint("p/", i), "1")
	}
	sh.Imports(input, "1025 set")
	sh.Start("delete", "p/0", "p/none").WantOutput("1 deleted\n")
	sh.Start("delete", "none/#").WantOutput("0 deleted\n")
	sh.Refuses(exit.BadUsage, "--yes", "delete", "p/#")
	for _, answer := range []string{"n\n", "\n"} {
		if j, code := sh.Pipe(answer, "delete", "p/+"); code != exit.Failed || !strings.Contains(j.Errs.String(), "these 1023 values") {
			t.Errorf("after %q: exit %d, %s", answer, code, j.Errs.String())
		}
	}
	j, _ := sh.Pipe("Yes\r\n", "delete", "p/#")
	j.WantOutput("1023 deleted\n")
	sh.Start("get", "#").WantOutput("other: 1\n")
}

// BenchmarkImport gives the rate of `peer send --import` as a share of that of `peer send --lines`. Both send 100 bytes in each
// message to a new peer with a data folder, and are timed until all is synced. The import is an export of another peer.
func BenchmarkImport(b *testing.B) {
	const count = 100_000
	text := strings.Repeat("x", 100)
	type cost struct{ wall, cpu float64 } // in seconds; the CPU time is that of both processes
	measure := func(sum *cost, input, flag string, then func(clitest.Shell)) {
		sh := clitest.NewShell(b)
		peer := sh.StartPeer("ann", "--data", b.TempDir(), "--retain-bytes", "512MiB", "--quiet")
		sh.Want("0 deleted", "delete", "none") // a new peer first waits for values
		begin := time.Now()
		j, code := sh.Pipe(input, "send", flag)
		sum.wall += time.Since(begin).Seconds()
		if code != exit.OK || !strings.HasPrefix(j.Out.String(), fmt.Sprint(count)) {
			b.Fatalf("exit %d: %s%s", code, j.Out.String(), j.Errs.String())
		}
		then(sh)
		peer.End(os.Kill)
		for _, process := range []*os.ProcessState{peer.Cmd.ProcessState, j.Cmd.ProcessState} {
			sum.cpu += (process.UserTime() + process.SystemTime()).Seconds()
		}
	}
	var values strings.Builder
	for i := range count {
		values.WriteString(setLine(fmt.Sprint("prices/", i), text))
	}
	var export string
	measure(new(cost), values.String(), "--import", func(sh clitest.Shell) { export = sh.Want("", "get", "--json", "#") })
	var plain, imported cost
	for b.Loop() {
		measure(&plain, strings.Repeat(text+"\n", count), "--lines", func(clitest.Shell) {})
		measure(&imported, export, "--import", func(clitest.Shell) {})
	}
	b.ReportMetric(float64(b.N*count)/plain.wall, "lines/s")
	b.ReportMetric(float64(b.N*count)/imported.wall, "values/s")
	b.ReportMetric(plain.wall/imported.wall, "ratio")
	b.ReportMetric(plain.cpu/imported.cpu, "cpu-ratio")
}
