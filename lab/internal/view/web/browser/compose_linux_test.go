package browser

import (
	"context"
	"fmt"
	"image"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"hearsay/internal/nightly"
	"hearsay/internal/testimage"
	"hearsay/internal/testkit"
)

// TestTheFirstTracesInTheJaegerOfCompose follows the README: it starts compose.yaml, opens the two traces that the log
// names, kills the peer that it names, and opens that trace too. With -pictures it takes the README's pictures.
func TestTheFirstTracesInTheJaegerOfCompose(t *testing.T) {
	nightly.Only(t)
	s := startStack(t)
	victim := s.awaitLog(`docker kill \S+-(peer-\d)`)
	p := (&lab{t: t, url: s.jaeger}).open(screen{width: 1100, height: 1200})
	eval[bool](p, `(localStorage.spanNameColumnWidth = "0.36", true)`) // as if dragged, so that the names of dials fit

	formed := p.openTrace(s.awaitTrace("How it formed"))
	announced := slices.DeleteFunc(slices.Clone(formed), func(row jaegerRow) bool {
		return !strings.HasPrefix(row.Operation, "announced")
	})
	if formed[0].Operation != "the mesh formed" || len(announced) != 6 {
		t.Errorf("want the formation, with six announcements: %+v", formed)
	}
	p.keepTrace("jaeger-formed")

	wantMessage(t, p.openTrace(s.awaitTrace("A message")), `send "hello from the lab"`, 6)
	p.keepTrace("jaeger-message")

	s.docker("kill", s.project+"-"+victim)
	wantKill(t, p.openTrace(s.awaitTrace("without "+victim)), victim)
	p.keepTrace("jaeger-kill")
}

// keepTrace takes a picture of the open trace, from its title to its last row, if -pictures names a folder.
func (p *page) keepTrace(name string) {
	p.t.Helper()
	if *pictures == "" {
		return
	}
	// Hide the overview, which repeats the bars. A click by the mouse would leave the title underlined.
	eval[bool](p, `(document.querySelector(".TracePageHeader--titleLink").click(), true)`)
	p.sleep(time.Second)
	edges := eval[[]int](p, `[
		document.querySelector(".TracePageHeader").getBoundingClientRect().top,
		innerWidth,
		[...document.querySelectorAll(".span-row")].at(-1).getBoundingClientRect().bottom + 1,
	].map(Math.round)`)
	p.keepPart(name, image.Rect(0, edges[0], edges[1], edges[2]))
}

// stack is a running project of compose.yaml.
type stack struct {
	t       *testing.T
	project string
	env     []string
	jaeger  string // the address of Jaeger's page
}

func startStack(t *testing.T) *stack {
	t.Helper()
	root, err := filepath.Abs("../../../../..")
	must(t, err)
	override := filepath.Join(t.TempDir(), "override.yaml")
	must(t, os.WriteFile(override, []byte(`services:
  jaeger: {ports: !override ["127.0.0.1::16686"]}
  lab: {ports: !override ["127.0.0.1::7700"]}
`), 0o600))
	s := &stack{t: t, project: fmt.Sprint("hearsay-browser-", os.Getpid())}
	s.env = []string{"COMPOSE_PROJECT_NAME=" + s.project, "COMPOSE_FILE=" + root + "/compose.yaml:" + override, "COMPOSE_DISABLE_ENV_FILE=1"}
	for program, variable := range map[string]string{"peer": "PEER_IMAGE", "lab": "LAB_IMAGE"} {
		s.env = append(s.env, variable+"="+buildImage(t, root, program))
	}
	t.Cleanup(func() { s.compose("down", "--volumes", "--timeout", "0") })
	s.compose("up", "--detach", "--no-build", "--scale", "peer=6", "--wait")
	s.jaeger = forward(t, s.compose("port", "jaeger", "16686"))
	return s
}

// buildImage builds a program's image. It works in the repository's root, because the programs belong to the module there.
func buildImage(t *testing.T, root, program string) string {
	t.Helper()
	here, err := os.Getwd()
	must(t, err)
	t.Chdir(root)
	defer t.Chdir(here) // the folder of -pictures may be relative
	name, remove, err := testimage.Build(t.Context(), program)
	must(t, err)
	t.Cleanup(remove)
	return name
}

// awaitLog waits until the lab's log matches a pattern, and returns the pattern's first group.
func (s *stack) awaitLog(pattern string) string {
	s.t.Helper()
	var match []string
	testkit.Eventually(s.t, 2*patience, "the lab's log matches "+pattern, func() bool {
		match = regexp.MustCompile(pattern).FindStringSubmatch(s.compose("logs", "lab"))
		return match != nil
	})
	return match[1]
}

// awaitTrace waits until Jaeger has the trace that the lab's log names after a text, and returns its address.
func (s *stack) awaitTrace(text string) string {
	s.t.Helper()
	id := s.awaitLog(text + `.*/trace/(\w+)`)
	testkit.Eventually(s.t, 2*patience, "Jaeger has the trace "+id, func() bool {
		return strings.Contains(string(get(s.t, s.jaeger+"/api/traces/"+id)), `"spans"`)
	})
	time.Sleep(time.Second) // the collector may pass the trace on in two batches
	return s.jaeger + "/trace/" + id
}

func (s *stack) compose(args ...string) string {
	s.t.Helper()
	return s.docker(append([]string{"compose"}, args...)...)
}

func (s *stack) docker(args ...string) string {
	s.t.Helper()
	cmd := exec.Command("docker", args...)                     // without the test's context, which ends before the cleanup
	cmd.Env = append(os.Environ(), "DOCKER_DEFAULT_PLATFORM=") // the images are built for the engine's own platform
	cmd.Env = append(cmd.Env, s.env...)
	var complaints strings.Builder
	cmd.Stderr = &complaints
	out, err := cmd.Output()
	if err != nil {
		s.t.Fatalf("docker %s: %v\n%s", strings.Join(args, " "), err, &complaints)
	}
	return strings.TrimSpace(string(out))
}

// forward returns a URL in the tests' own network namespace that leads to a port that the stack has published.
func forward(t *testing.T, published string) string {
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: published})
	if testkit.Isolated() {
		proxy.Transport = &http.Transport{DialContext: dialAsParent}
	}
	server := httptest.NewServer(proxy)
	t.Cleanup(server.Close)
	return server.URL
}

// dialAsParent dials from the network namespace of the process that isolated the tests.
//
// The thread must return to its own namespace. It may be the main thread, which Go never ends, and whose sockets /proc/net shows.
// The lab looks there for the owner of a connection, and would refuse every later action of a page.
func dialAsParent(ctx context.Context, network, address string) (net.Conn, error) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	own, err := os.Open("/proc/thread-self/ns/net")
	if err != nil {
		return nil, err
	}
	defer func() { _ = own.Close() }()
	parent, err := os.Open(fmt.Sprintf("/proc/%d/ns/net", os.Getppid()))
	if err != nil {
		return nil, err
	}
	defer func() { _ = parent.Close() }()
	if err := unix.Setns(int(parent.Fd()), unix.CLONE_NEWNET); err != nil {
		return nil, err
	}
	conn, err := new(net.Dialer).DialContext(ctx, network, address)
	if err := unix.Setns(int(own.Fd()), unix.CLONE_NEWNET); err != nil {
		panic(fmt.Sprint("a thread cannot return to the tests' network namespace: ", err))
	}
	return conn, err
}

func TestDialsAsParentLeaveTheTestsIsolated(t *testing.T) {
	testkit.NeedRoot(t)
	testkit.NeedIsolation(t)
	before, err := os.Readlink("/proc/self/ns/net")
	must(t, err)
	var dials sync.WaitGroup
	for range 500 { // Of so many, one runs on the main thread.
		dials.Go(func() { _, _ = dialAsParent(t.Context(), "tcp", "") }) // Without an address, it opens no socket.
	}
	dials.Wait()
	after, err := os.Readlink("/proc/self/ns/net")
	must(t, err)
	if after != before {
		t.Errorf("the main thread has moved from %s to %s", before, after)
	}
}

// get returns the body of an answer, whatever its status.
func get(t *testing.T, address string) []byte {
	t.Helper()
	answer, err := http.Get(address)
	must(t, err)
	defer func() { _ = answer.Body.Close() }()
	body, err := io.ReadAll(answer.Body)
	must(t, err)
	return body
}
