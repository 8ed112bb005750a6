package cli

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"hearsay/internal/nightly"
	"hearsay/internal/role"
	"hearsay/internal/testkit"
	"hearsay/peer/api"
	"hearsay/peer/node"
)

// The kernel lists the ports of each command that listens, so a new port is tested too.
func TestNoPortOfTheLabShowsAnythingToAnotherUserWithoutOpen(t *testing.T) {
	nightly.Long(t)
	testkit.NeedRoot(t)
	testkit.NeedTool(t, "ss", "iproute2")
	t.Parallel()
	starter := pythonNode(t, "Node")
	scenario := func(text string) string {
		file := filepath.Join(t.TempDir(), "scenario.yaml")
		noError(t, os.WriteFile(file, []byte(text), 0o600))
		return file
	}
	// The starter does not know this workload.
	const failing = "{name: IDs, peers: 1, workload: unique-ids, steps: [clients: {rate: 20/s, for: 200ms}], expect: [availability: {at-least: 100%}]}"
	_, failedRun := judge(t, scenario(failing), starter)
	longRun := scenario("{name: Long, peers: 2, steps: [sleep: 5m, send: {count: 1}], expect: [lost: 0]}")

	for name, c := range map[string]struct {
		args         []string
		pages, ports int
	}{
		"peers":       {[]string{"up", "--peers", "1"}, 2, 3},
		"simulator":   {[]string{"up", "--peers", "1", "--engine", "sim"}, 2, 3},
		"nodes":       {[]string{"up", "--peers", "1", "--node", starter}, 2, 2},
		"open nodes":  {[]string{"up", "--peers", "1", "--node", starter, "--open"}, 2, 2},
		"replay":      {[]string{"replay", failedRun}, 2, 2},
		"open replay": {[]string{"replay", failedRun, "--open"}, 2, 2},
		"watch":       {[]string{"watch", "--via", socketOfAPeer(t)}, 1, 1},
		"run":         {[]string{"run", longRun, "--out", t.TempDir()}, 0, 1},
	} {
		t.Run(name, func(t *testing.T) {
			want := http.StatusForbidden
			if slices.Contains(c.args, "--open") {
				want = http.StatusOK
			}
			pages := 0
			for _, addr := range portsOf(t, c.ports, c.args) {
				status, body := frontPage(t, addr, new(net.Dialer).DialContext)
				if strings.Contains(body, "the lab takes only traces") { // That port has nothing to read.
					continue
				}
				pages++
				if status != http.StatusOK {
					t.Errorf("%s answers its own user with %d", addr, status)
				}
				if status, _ := frontPage(t, addr, dialAsAnotherUser); status != want {
					t.Errorf("%s answers another user with %d, want %d", addr, status, want)
				}
			}
			if pages != c.pages {
				t.Errorf("it serves %d pages, want %d", pages, c.pages)
			}
		})
	}
}

func socketOfAPeer(t *testing.T) string {
	n, err := node.Start(node.Config{Listen: "127.0.0.1:0", NoMulticast: true})
	noError(t, err)
	t.Cleanup(func() { noError(t, n.Close()) })
	l, err := api.ListenSocket(filepath.Join(t.TempDir(), "peer.sock"), 0o600, nil)
	noError(t, err)
	server := api.Serve(n, l, slog.New(slog.DiscardHandler))
	t.Cleanup(func() { server.Close() })
	return l.Addr().String()
}

// portsOf runs the lab until the test ends. It returns the addresses on which the lab listens, once
// there are at least count.
func portsOf(t *testing.T, count int, args []string) (addrs []string) {
	path, variable, err := role.Program(asLab)
	noError(t, err)
	lab := exec.CommandContext(t.Context(), path, args...)
	lab.Env = append(os.Environ(), variable, "XDG_RUNTIME_DIR="+t.TempDir())
	lab.Stderr = t.Output()
	lab.Cancel = func() error { return lab.Process.Signal(syscall.SIGTERM) }
	lab.WaitDelay = 10 * time.Second
	noError(t, lab.Start())
	t.Cleanup(func() { _ = lab.Wait() }) // The error is that of the cancelled context.

	listener := regexp.MustCompile(fmt.Sprintf(`(\S+:\d+) .*pid=%d,`, lab.Process.Pid))
	testkit.Eventually(t, 30*time.Second, "the lab listens", func() bool {
		table, err := exec.Command("ss", "--listening", "--tcp", "--numeric", "--processes").Output()
		noError(t, err)
		addrs = nil
		for _, match := range listener.FindAllStringSubmatch(string(table), -1) {
			addrs = append(addrs, match[1])
		}
		return len(addrs) >= count
	})
	return addrs
}

func frontPage(t *testing.T, addr string, dial func(context.Context, string, string) (net.Conn, error)) (status int, body string) {
	client := http.Client{Timeout: time.Minute, Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}}
	response, err := client.Get("http://" + addr + "/")
	noError(t, err)
	text, err := io.ReadAll(response.Body)
	noError(t, err)
	noError(t, response.Body.Close())
	return response.StatusCode, string(text)
}

// dialAsAnotherUser needs root. A socket belongs to the file system user of the thread that opens it.
func dialAsAnotherUser(ctx context.Context, network, addr string) (net.Conn, error) {
	const nobody = 65534
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if err := syscall.Setfsuid(nobody); err != nil {
		return nil, err
	}
	defer func() { _ = syscall.Setfsuid(0) }() // Root can always return.
	return new(net.Dialer).DialContext(ctx, network, addr)
}
