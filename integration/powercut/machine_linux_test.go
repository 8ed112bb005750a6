// Package powercut_test cuts the power of peers for real. SIGKILL proves nothing about syncing, since the page cache survives it.
// So each machine's disk is an ext4 image. The test kills the peers, copies the images while they are still mounted, and starts
// from the copies, which have only what reached the device. It needs root, and no Docker.
package powercut_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/integration/internal/diskimage"
	"hearsay/internal/testkit"
	"hearsay/peer/cli"
	"hearsay/peer/node/nodetest"
)

const (
	imageSize = 24 << 20
	// patience is how long a condition is waited for. It limits a failing test, and measures nothing.
	patience = time.Minute
)

// machine is a peer with a disk of its own, which has its data folder and its standard output.
type machine struct {
	t       *testing.T
	program string
	name    string
	listen  string
	api     string
	disk    *diskimage.Disk
	log     string
	process *exec.Cmd
}

// TestMain is the peer if it is called by that name. So a run under sudo needs no go command, and builds nothing as root.
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) == "peer" {
		os.Exit(cli.Main(os.Args[1:], os.Stdin, os.Stdout, os.Stderr))
	}
	os.Exit(m.Run())
}

// peerProgram returns the path of the peer, once it is clear that images can be mounted here.
func peerProgram(t *testing.T) string {
	if testing.Short() {
		t.Skip("-short needs no root")
	}
	testkit.NeedRoot(t)
	testkit.NeedTool(t, "mkfs.ext4", "e2fsprogs")
	if err := diskimage.Check(); err != nil {
		testkit.Missing(t, testkit.Root, err)
	}
	program := filepath.Join(t.TempDir(), "peer")
	self, err := os.Executable()
	must(t, err)
	must(t, os.Symlink(self, program))
	return program
}

func newMachine(t *testing.T, program, name string) *machine {
	dir := t.TempDir()
	m := &machine{t: t, program: program, name: name, listen: nodetest.Addr(t), api: nodetest.Addr(t)}
	m.log = filepath.Join(dir, "log")
	var err error
	m.disk, err = diskimage.New(filepath.Join(dir, "disk"), imageSize)
	must(t, err)
	t.Cleanup(func() {
		m.kill()
		must(t, m.disk.Close())
		if t.Failed() {
			t.Logf("%s logged:\n%s", name, m.logged())
		}
	})
	return m
}

func (m *machine) path(name string) string { return m.disk.Path(name) }

func (m *machine) logged() string {
	log, _ := os.ReadFile(m.log) // there is none before the first start
	return string(log)
}

func (m *machine) command(flags ...string) *exec.Cmd {
	flags = append(flags, "--name", m.name, "--group", "none", "--listen", m.listen, "--http", m.api, "--socket", "none", "--data", m.path("data"))
	cmd := exec.Command(m.program, flags...)
	cmd.Env = []string{"XDG_RUNTIME_DIR=" + filepath.Dir(m.log), "TMPDIR=" + filepath.Dir(m.log)}
	return cmd
}

// start starts the peer, and waits until it is ready.
func (m *machine) start(flags ...string) {
	open := func(path string) *os.File {
		file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
		must(m.t, err)
		return file
	}
	out, log := open(m.path("out")), open(m.log)
	m.process = m.command(flags...)
	m.process.Stdout = out
	m.process.Stderr = log
	must(m.t, m.process.Start())
	must(m.t, out.Close())
	must(m.t, log.Close())
	testkit.Succeeds(m.t, patience, m.name+" is ready", func() error {
		_, err := m.call("GET", "/readyz", "", "")
		return err
	})
}

func (m *machine) kill() {
	if m.process != nil {
		_ = m.process.Process.Kill() // it may have ended
		_ = m.process.Wait()         // with an error, since it was killed
		m.process = nil
	}
}

var client = http.Client{Timeout: patience, Transport: &http.Transport{DisableKeepAlives: true}}

// call returns the body of an answer with the status 200.
func (m *machine) call(method, path, key, body string) (string, error) {
	request, err := http.NewRequest(method, "http://"+m.api+path, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	if key != "" {
		request.Header.Set("Idempotency-Key", key)
	}
	response, err := client.Do(request)
	if err != nil {
		return "", err
	}
	defer func() { _ = response.Body.Close() }()
	answer, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", response.Status, answer)
	}
	return string(answer), err
}

// printed returns the whole lines of standard output that begin so, without that beginning.
func (m *machine) printed(prefix string) (rests []string) {
	out, err := os.ReadFile(m.path("out"))
	must(m.t, err)
	for line := range strings.Lines(string(out)) {
		if rest, ok := strings.CutPrefix(line, prefix); ok && strings.HasSuffix(rest, "\n") {
			rests = append(rests, strings.TrimSuffix(rest, "\n"))
		}
	}
	return rests
}

func run(t *testing.T, program string, args ...string) string {
	t.Helper()
	var complaint bytes.Buffer
	cmd := exec.Command(program, args...)
	cmd.Env = slices.DeleteFunc(os.Environ(), func(s string) bool { return strings.HasPrefix(s, "PEER_") })
	cmd.Stderr = &complaint
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%.2000s%s", cmd, err, out, &complaint)
	}
	return string(out)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
