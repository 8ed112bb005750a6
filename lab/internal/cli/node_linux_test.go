package cli

import (
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"hearsay/internal/nightly"
	"hearsay/internal/role"
	"hearsay/internal/testkit"
	"hearsay/lab/internal/kit/otlp"
	"hearsay/lab/internal/scenario"
)

func noError(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// python is the interpreter itself. A version manager's wrapper takes longer to start than a node.
var python = sync.OnceValues(exec.Command("python3", "-c", "import sys; print(sys.executable, end='')").Output)

// pythonNode is the command of a class in lab/testdata/nodes.py.
func pythonNode(t *testing.T, class string) string {
	t.Helper()
	nightly.Long(t)
	path, err := python()
	if err != nil {
		testkit.Missing(t, testkit.Tool("python3", "python3"), err)
	}
	return "'" + string(path) + "' -S ../../testdata/nodes.py " + class
}

// judge runs a scenario, and returns the lines of the verdict that fail, each as "name: got". It leaves out times that are too
// long, since those depend on the machine.
func judge(t *testing.T, file, node string) (failed, folder string) {
	t.Helper()
	folder = t.TempDir()
	code, out, errs := runLab(t, t.Context(), "run", file, "--node", node, "--json", "--out", folder)
	var v scenario.Verdict
	if err := json.Unmarshal([]byte(out), &v); err != nil || v.OK != (code == 0) {
		t.Fatalf("exit %d: %s%s", code, out, errs)
	}
	for _, e := range v.Expectations {
		timed := e.Name == "latency" || e.Name == "delivered"
		if !e.OK && (!timed || strings.Contains(e.Got, "never")) {
			failed += e.Name + ": " + e.Got + "\n"
		}
	}
	return failed, folder
}

func wantPass(t *testing.T, file, node string) (folder string) {
	t.Helper()
	failed, folder := judge(t, file, node)
	if failed != "" {
		t.Errorf("%s fails %s:\n%s", node, file, failed)
	}
	return folder
}

func wantFailure(t *testing.T, file, node, name, reason string) (folder string) {
	t.Helper()
	failed, folder := judge(t, file, node)
	first, _, _ := strings.Cut(failed, "\n")
	if !strings.HasPrefix(first, name+": ") || !strings.Contains(first, reason) {
		t.Errorf("%s in %s: want %s to fail with %q, got:\n%s", node, file, name, reason, failed)
	}
	return folder
}

// exercise names a node that fails an exercise at the given bar, and the one that solves it.
type exercise struct{ name, before, solution, bar, reason string }

func (e exercise) check(t *testing.T) {
	a := wantFailure(t, e.name, pythonNode(t, e.before), e.bar, e.reason)
	b := wantPass(t, e.name, pythonNode(t, e.solution))
	_, out, _ := command(t, "compare", a, b)
	for _, text := range []string{"A fails " + e.bar, "better", "messages_per_broadcast"} {
		if !strings.Contains(out, text) {
			t.Errorf("the comparison lacks %q:\n%s", text, out)
		}
	}
}

func TestNodeExercisesEachNeedTheNextSolution(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	for _, e := range []exercise{
		{"1-one", "Node", "Keep", "lost", "its read does not list the value"},
		{"2-many", "Keep", "Flood", "lost", "no message has brought it"},
		{"3-partition", "Flood", "Retry", "lost", "does not redeliver them; send each value again until it is acknowledged"},
		{"5-crash", "Batch", "Recover", "lost", "it started again with no memory"},
	} {
		t.Run(e.name, func(t *testing.T) {
			t.Parallel()
			e.check(t)
		})
	}
}

// Batches are only full if the machine keeps up with 100 broadcasts a second. So .ci/test runs this test alone, by its name.
func TestNodeExercisesNeedBatchesAtFullRate(t *testing.T) {
	nightly.Only(t)
	exercise{"4-few-messages", "Retry", "Batch", "messages", "for 500 broadcasts"}.check(t)
}

func TestNodeStarterInGoNeedsOneLineForTheFirstExercise(t *testing.T) {
	nightly.Long(t)
	t.Parallel()
	source, err := os.ReadFile("../../../docs/examples/node/node.go")
	noError(t, err)
	solved := strings.Replace(string(source), "// Exercise 1: keep *m.Body.Message.", "n.values[*m.Body.Message] = true", 1)
	program := filepath.Join(t.TempDir(), "node")
	noError(t, os.WriteFile(program+".go", []byte(solved), 0o600))
	if out, err := exec.Command("go", "build", "-o", program, program+".go").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	wantPass(t, "1-one", program)
}

// shortScenario writes one in which three nodes in a line get one value each.
func shortScenario(t *testing.T) string {
	t.Helper()
	const text = "{name: Short, peers: 3, topology: line, steps: [send: {count: 3}], expect: [lost: 0, traced: {at-least: 100%}]}"
	file := filepath.Join(t.TempDir(), "short.yaml")
	noError(t, os.WriteFile(file, []byte(text), 0o600))
	return file
}

func TestNodesThatAreWrongFailForTheRightReason(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	for _, c := range []struct{ class, name, reason string }{
		{"Chatty", "protocol", "not a JSON object, `got a value`"},
		{"UnknownDest", "protocol", `"n99", which does not exist`},
		{"Crashes", "protocol", "KeyError: 'mesage'"},
		{"CrashesInTick", "protocol", "ValueError: in tick"},
		{"StopsReading", "protocol", "stopped reading"},
		{"EndlessLine", "protocol", "over 2MiB without a line break"},
		{"Storm", "protocol", " storm"}, // On a slow host it stays below the rate limit, and its timeouts name the storm.
		{"OtherWorkload", "protocol", "the lab has echo, unique-ids, broadcast"},
		{"KeepsFields", "protocol", `leave out the field "message"`},
		{"Invents", "invented", "lists 42 in a read"},
		{"Encoded", "traced", "7000001: the lab saw the value in no message"},
		{"NoSuchClass", "steps", "before it answered init"},
		{"Unflushed", "steps", "only when its input was closed"},
		{"NoInitOk", "steps", "sent no init_ok"},
	} {
		t.Run(c.class, func(t *testing.T) {
			if c.class == "Unflushed" || c.class == "NoInitOk" || c.class == "StopsReading" {
				nightly.Only(t) // each waits for the limit of a start or of the final reads; package maelstrom tests them without a clock
			}
			t.Parallel()
			wantFailure(t, shortScenario(t), pythonNode(t, c.class), c.name, c.reason)
		})
	}
}

func TestNodeFlagsAreChecked(t *testing.T) {
	t.Parallel()
	wantBad(t, 2, "--node is empty", "--node", "")
	wantBad(t, 2, "in quotes: --node 'python3 e1.py'", "--node", "python3", "e1.py", "--peers", "2")
	wantBad(t, 2, "in quotes: --node 'go run n.go'", "--node", "go", "run", "n.go")
	wantBad(t, 2, "in quotes: --node 'python3 -u e1.py'", "run", "1-one", "--node=python3", "-u", "e1.py")
	wantBad(t, 2, "too many (lab up --help", "--node", "true", "--peers", "2", "3")
	wantBad(t, 2, "write --node 'python3 ../../testdata/nodes.py Keep'", "--node", "../../testdata/nodes.py Keep")
	wantBad(t, 2, "name an installed interpreter", "--node", "./no-such-node", "--peers", "1")
	wantBad(t, 2, "leave out --engine sim", "--node", "true", "--engine", "sim")
	wantBad(t, 2, "--topology is for --node", "--topology", "line")
	wantBad(t, 2, "--workload is for --node", "--workload", "echo")
	wantBad(t, 2, "one of echo, unique-ids, broadcast", "--node", "true", "--workload", "paxos")
	wantBad(t, 2, "echo has none", "run", "challenge-1", "--node", "true", "--topology", "line")
	wantBad(t, 2, "name their command", "run", "challenge-4", "--engine", "sim")
	wantBad(t, 2, "is not a topology", "--node", "true", "--topology", "ring")
	wantBad(t, 2, "hearsay's own peers", "--node", "true", "--data")
	wantBad(t, 2, "name their command", "run", "1-one", "--engine", "sim")
	wantBad(t, 3, "does not apply to nodes", "run", "churn", "--node", "true")
	// The list of scenarios takes several lines.
	if code, out, errs := command(t, "run", "paxos", "--node", "true"); code != 2 || out != "" || !strings.Contains(errs, "1-one, 2-many") {
		t.Errorf("an unknown scenario: exit %d, %q, %q; want 2 and the list of scenarios", code, out, errs)
	}
}

// startNodes starts a lab of three nodes as a process, and returns the flag by which commands find it.
func startNodes(t *testing.T, node string, env ...string) (lab *exec.Cmd, flag string) {
	t.Helper()
	return startNodesWith(t, "--topology=line", node, env...)
}

func startNodesWith(t *testing.T, option, node string, env ...string) (lab *exec.Cmd, flag string) {
	t.Helper()
	path, asRole, err := role.Program(asLab)
	noError(t, err)
	lab = exec.Command(path, "--json", "--peers", "3", option, "--node", node)
	lab.Env = append(append(os.Environ(), asRole), env...)
	lab.Stderr = os.Stderr
	out, err := lab.StdoutPipe()
	noError(t, err)
	noError(t, lab.Start())
	t.Cleanup(func() {
		_ = lab.Process.Kill() // it may have ended
		_ = lab.Wait()
	})
	var info upInfo
	noError(t, json.NewDecoder(out).Decode(&info))
	return lab, " --lab " + info.Name
}

func TestNodesTakeCommandsAndTheirTracesReachACollector(t *testing.T) {
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir())
	store := otlp.NewStore()
	collector, err := otlp.Listen(otlp.Config{Store: store})
	noError(t, err)
	defer collector.Close()
	lab, flag := startNodes(t, pythonNode(t, "Flood"), "OTEL_EXPORTER_OTLP_ENDPOINT="+collector.Endpoint())
	want(t, "send hello"+flag, `"hello = 7000001" from n0: all 2 in`, "2 hops")
	_, id, _ := strings.Cut(want(t, "explain hello"+flag, "└─ n1", "   └─ n2"), "trace ")
	want(t, "partition 1/2,3"+flag, "The network is cut: n0 | n1, n2.")
	want(t, "heal"+flag)
	want(t, "restart n2"+flag, "n2 restarted.")
	if _, out, _ := command(t, "explain", "7000001"); !strings.Contains(out, "it started again with no memory") {
		t.Error(out)
	}
	wantBad(t, 3, "none can be added", "scale", "4")
	want(t, "down"+flag)
	noError(t, lab.Wait())
	trace, err := otlp.ParseTraceID(strings.TrimSpace(id))
	noError(t, err)
	if got := len(store.Spans(trace)); got != 3 {
		t.Errorf("the collector has spans of %d nodes, want 3", got)
	}
}

func TestNodesAndTheirGrandchildrenEndWithTheLab(t *testing.T) {
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir())
	for _, signal := range []syscall.Signal{syscall.SIGTERM, syscall.SIGKILL} {
		// A named pipe ends when the last process that holds it has ended.
		name := filepath.Join(t.TempDir(), "held")
		noError(t, syscall.Mkfifo(name, 0o600))
		held, err := os.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
		noError(t, err)
		lab, flag := startNodes(t, pythonNode(t, "Forks")+" "+name)
		want(t, "pause 2"+flag)
		want(t, "kill 3"+flag)
		noError(t, lab.Process.Signal(signal))
		noError(t, held.SetReadDeadline(time.Now().Add(30*time.Second)))
		if _, err := io.ReadAll(held); err != nil {
			t.Errorf("a process has outlived a lab that was %v: %v", signal, err)
		}
		noError(t, held.Close())
		_ = lab.Wait() // its status is the signal's
	}
}

func TestNodeThatCannotStartShowsItsTracebackOnce(t *testing.T) {
	t.Parallel()
	for _, args := range [][]string{{"--peers", "2"}, {"run", shortScenario(t), "--out", t.TempDir()}} {
		_, out, errs := runLab(t, t.Context(), append(args, "--node", pythonNode(t, "Nope"))...)
		for _, text := range []string{"n0 | Traceback", "globals()", "\nn0 | KeyError: 'Nope'\n", "ended by itself"} {
			if strings.Count(out+errs, text) != 1 {
				t.Errorf("%v: want %q once in\n%s%s", args, text, out, errs)
			}
		}
	}
}

func TestNodeProblemsReachASecondShell(t *testing.T) {
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir())
	_, flag := startNodes(t, pythonNode(t, "Crashes"))
	want(t, "status"+flag, "NODE  STATE  PART  NEIGHBORS\n", " n0 n2\n")
	wantBad(t, 2, "have no root", "kill", "root")
	wantBad(t, 1, "lab status shows the nodes' problems", "send", "hello")
	eventuallySays(t, "last message expected at no other peer", "status")
	want(t, "status"+flag, "n0 ended by itself", "\nn0 | KeyError: 'mesage'")
	want(t, "restart all"+flag, "n1, n2 restarted. Left out: n0,", "start dead")
	want(t, "start dead"+flag)
	if out := want(t, "status"+flag); strings.Contains(out, "KeyError") {
		t.Errorf("the problem of an earlier run is still shown:\n%s", out)
	}
	_, flag = startNodes(t, pythonNode(t, "Chatty"))
	want(t, "send hello"+flag, "all 2 in", "n0 wrote a line that is not a JSON object")
}

func TestNodeMessagesAreExplainedWithTheirTypes(t *testing.T) {
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir())
	_, flag := startNodes(t, pythonNode(t, "Retry"))
	want(t, "send hello"+flag)
	eventuallySays(t, "s   gossip", "explain", "hello")
	eventuallySays(t, " (gossip", "explain", "hello") // an acknowledgement or a retry
}

func TestNodeReportNamesValuesAsTheNodesDo(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile(filepath.Join(wantPass(t, shortScenario(t), pythonNode(t, "Flood")), "report.html"))
	noError(t, err)
	if !strings.Contains(string(page), `7000001</td><td class="t">n`) {
		t.Error("the report has no row for 7000001")
	}
}
