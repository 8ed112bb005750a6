//go:build unix

package cli

import (
	"encoding/json"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"testing"

	"hearsay/internal/nightly"
	"hearsay/internal/role"
)

// startProcess starts a lab with one peer as a process, and waits until it runs. The words of before begin its command.
func startProcess(t *testing.T, port string, before ...string) (lab *exec.Cmd, at string) {
	t.Helper()
	path, role, err := role.Program(asLab)
	if err != nil {
		t.Fatal(err)
	}
	args := append(before, path, "up", "--json", "--peers", "1")
	if port != "" {
		args = append(args, "--port", port)
	}
	lab = exec.Command(args[0], args[1:]...)
	lab.Env = append(os.Environ(), role)
	lab.Stderr = os.Stderr
	out, err := lab.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := lab.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		lab.Process.Kill()
		lab.Wait()
	})
	var info upInfo
	if err := json.NewDecoder(out).Decode(&info); err != nil {
		t.Fatal(err)
	}
	u, err := url.Parse(info.URL)
	if err != nil {
		t.Fatal(err)
	}
	return lab, u.Port()
}

// TestKilledLab kills a lab. Whoever has its port next is not taken for it, and a lab there can be controlled.
func TestKilledLab(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes too long for -short")
	}
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir())
	mine := os.Getenv("XDG_RUNTIME_DIR")
	killed, port := startProcess(t, "17700") // which no other test's lab takes meanwhile
	killed.Process.Kill()
	killed.Wait()

	l, err := net.Listen("tcp", "127.0.0.1:"+port)
	if err != nil {
		t.Fatal(err)
	}
	other := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { io.WriteString(w, "{}") })}
	go other.Serve(l)
	wantBad(t, 2, "no lab is running", "status")
	other.Close()

	t.Setenv("XDG_RUNTIME_DIR", t.TempDir())
	others, _ := startProcess(t, port)
	t.Setenv("XDG_RUNTIME_DIR", mine)
	wantBad(t, 2, "no lab is running", "status") // of this user's
	others.Process.Kill()
	others.Wait()

	startProcess(t, port)
	want(t, "restart 1", "peer-1 (root) restarted.")
	want(t, "kill 1 --lab "+port, "killed.")
}

// TestClosedTerminal sends what a closed terminal does: SIGHUP, and more than once.
func TestClosedTerminal(t *testing.T) {
	nightly.Long(t)
	if apart(t) {
		return
	}
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir())
	// Who ignores SIGHUP, as a test run by nohup does, has its children ignore it too; who takes it does not.
	taken := make(chan os.Signal, 1)
	signal.Notify(taken, syscall.SIGHUP)
	defer signal.Stop(taken)
	lab, _ := startProcess(t, "")
	ended := make(chan error, 1)
	go func() { ended <- lab.Wait() }()
	for len(ended) == 0 { // without a pause, to hit any moment in which the lab does not catch it
		lab.Process.Signal(syscall.SIGHUP)
	}
	if err := <-ended; err != nil {
		t.Errorf("the lab did not end cleanly: %v", err)
	}

	lab, _ = startProcess(t, "", "nohup")
	lab.Process.Signal(syscall.SIGHUP)
	want(t, "restart 1", "restarted.")
	lab.Process.Signal(syscall.SIGTERM)
	if err := lab.Wait(); err != nil {
		t.Errorf("with nohup: %v", err)
	}
}
