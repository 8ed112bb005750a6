package browser

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"hearsay/internal/testkit"
)

// previousRelease is the commit of release 0.12.0.
const previousRelease = "e81010a5"

// plant is a keyed mesh of real peers. Each is on a host of its own: a network namespace whose eth0 is plugged into the bridge br0 of
// one more. Commands reach a peer by its socket, from the test's own namespace, which has only loopback.
type plant struct {
	t      *testing.T
	dir    string
	lan    string            // the process that holds the namespace of the bridges
	hosts  map[string]string // likewise, by name
	peers  map[string]*program
	lab    string // the programs' files
	peer   string
	former string
}

func newPlant(t *testing.T) *plant {
	t.Helper()
	testkit.NeedRoot(t)
	testkit.NeedIsolation(t)
	executable(t)
	dir, err := os.MkdirTemp("", "site") // the path of a socket must be short
	must(t, err)
	t.Cleanup(func() { must(t, os.RemoveAll(dir)) })
	s := &plant{t: t, dir: dir, hosts: map[string]string{}, peers: map[string]*program{}}
	s.peer = filepath.Join(dir, "hearsay")
	s.lab = filepath.Join(dir, "hearsay-lab")
	s.former = filepath.Join(dir, "hearsay-0.12.0")
	build := exec.Command("sh", "-ec", `go build -o "$1" ./peer; go build -o "$2" ./lab
		mkdir "$3.src"; git archive `+previousRelease+` | tar -x -C "$3.src"; go build -C "$3.src" -o "$3" ./peer
		umask 077; "$1" keygen >"$4"`, "sh", s.peer, s.lab, s.former, filepath.Join(dir, "key"))
	build.Dir = filepath.Join("..", "..", "..", "..", "..")
	build.Env = append(os.Environ(), "CGO_ENABLED=0", "GOFLAGS=-buildvcs=false -trimpath")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build the programs: %v\n%s", err, out)
	}
	s.lan = s.namespace()
	s.on(s.lan, "for b in br0 br1; do ip link add name $b type bridge mcast_snooping 0; ip link set $b up; done")
	return s
}

// namespace returns the process that holds a new network namespace, which has mounts of its own too.
func (s *plant) namespace() string {
	holder := exec.Command("sleep", "3600")
	holder.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNET | syscall.CLONE_NEWNS}
	return fmt.Sprint(s.run(holder).cmd.Process.Pid)
}

func within(holder string, args ...string) *exec.Cmd {
	return exec.Command("nsenter", append([]string{"--target", holder, "--net", "--mount", "--"}, args...)...)
}

// on runs a script in a namespace.
func (s *plant) on(holder, format string, args ...any) {
	s.t.Helper()
	script := fmt.Sprintf(format, args...)
	if out, err := within(holder, "sh", "-ec", script).CombinedOutput(); err != nil {
		s.t.Fatalf("%s: %v\n%s", script, err, out)
	}
}

// host returns the namespace of a machine, and plugs it in if it is new.
func (s *plant) host(name string) string {
	s.t.Helper()
	if s.hosts[name] == "" {
		s.hosts[name] = s.namespace()
		s.on(s.lan, "ip link add name %[1]s type veth peer name eth0 netns %[2]s; ip link set %[1]s master br0 up", name, s.hosts[name])
		s.on(s.hosts[name], "ip link set lo up; ip addr add 10.9.0.%d/24 dev eth0; ip link set eth0 up", len(s.hosts))
		must(s.t, os.MkdirAll(s.data(name), 0o700))
	}
	return s.hosts[name]
}

func (s *plant) data(name string) string { return filepath.Join(s.dir, name, "data") }

// env is that of a user of a machine, whose commands find its peer without a flag.
func (s *plant) env(name string) []string {
	home := filepath.Join(s.dir, name)
	return []string{"PATH=" + s.dir + ":" + os.Getenv("PATH"), "XDG_RUNTIME_DIR=" + home, "TMPDIR=" + home, "HOME=" + home}
}

// start starts a machine's peer.
func (s *plant) start(file, name string, flags ...string) {
	s.t.Helper()
	cmd := within(s.host(name), append([]string{file, "--name", name, "--key-file", filepath.Join(s.dir, "key"), "--data", s.data(name)}, flags...)...)
	cmd.Env = s.env(name)
	s.peers[name] = s.run(cmd)
	s.peers[name].waitFor("listening")
}

// shell is a script of a user on a machine.
func (s *plant) shell(name, script string) *exec.Cmd {
	cmd := within(s.host(name), "sh", "-ec", script)
	cmd.Env = s.env(name)
	return cmd
}

// do runs such a script to its end, and returns its output.
func (s *plant) do(name, script string) string {
	s.t.Helper()
	out, err := s.shell(name, script).CombinedOutput()
	if err != nil {
		s.t.Fatalf("on %s: %s: %v\n%s", name, script, err, out)
	}
	return string(out)
}

// watch runs `hearsay-lab watch` for the peer of a machine, and opens its page.
func (s *plant) watch(name string, on screen) (*page, *program) {
	s.t.Helper()
	cmd := exec.Command(s.lab, "watch")
	cmd.Env = s.env(name)
	server := s.run(cmd)
	return (&lab{t: s.t, url: server.waitFor(`http://\S+`)}).open(on), server
}

// program runs until it is ended, or its test is.
type program struct {
	t   *testing.T
	cmd *exec.Cmd

	mu  sync.Mutex
	log bytes.Buffer
}

func (s *plant) run(cmd *exec.Cmd) *program {
	s.t.Helper()
	p := &program{t: s.t, cmd: cmd}
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = new(syscall.SysProcAttr)
	}
	cmd.SysProcAttr.Pdeathsig = syscall.SIGKILL
	cmd.Stderr = p
	cmd.Stdout = io.Discard
	if cmd.Path == s.lab {
		cmd.Stdout = p
	}
	cmd.WaitDelay = time.Second
	must(s.t, cmd.Start())
	s.t.Cleanup(func() {
		p.end(syscall.SIGKILL)
		if log := p.text(); s.t.Failed() && log != "" {
			s.t.Logf("%s:\n%s", strings.Join(cmd.Args, " "), log[max(0, len(log)-2000):])
		}
	})
	return p
}

func (p *program) Write(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.log.Write(b)
}

func (p *program) text() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.log.String()
}

// waitFor returns the first match of a pattern in what the program says.
func (p *program) waitFor(pattern string) string {
	p.t.Helper()
	want := regexp.MustCompile(pattern)
	testkit.Eventually(p.t, 4*patience, fmt.Sprintf("%v says %q", p.cmd.Args, pattern), func() bool { return want.MatchString(p.text()) })
	return want.FindString(p.text())
}

func (p *program) end(signal syscall.Signal) {
	if p.cmd.ProcessState == nil {
		_ = p.cmd.Process.Signal(signal) // it may have ended
		_ = p.cmd.Wait()                 // the signal is its error
	}
}
