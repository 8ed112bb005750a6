package browser

import (
	"context"
	"encoding/json"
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

	"hearsay/integration/testimage"
	"hearsay/internal/nightly"
	"hearsay/lab/control"
	"hearsay/lab/watch"
)

// TestTheFirstTracesInTheJaegerOfCompose follows the README: it starts compose.yaml, sends a message, kills a peer, and
// looks at both traces in Jaeger. With -pictures it takes the README's pictures.
func TestTheFirstTracesInTheJaegerOfCompose(t *testing.T) {
	nightly.Only(t)
	s := startStack(t)
	s.awaitTree()
	p := (&lab{t: t, url: s.jaeger}).open(screen{width: 1100, height: 900})
	eval[bool](p, `(localStorage.spanNameColumnWidth = "0.34", true)`) // as if dragged, so that the names of dials fit
	status := s.awaitTree()                                            // again, because peers change their parents during the first beacons

	// A message from a leaf takes the most hops.
	leaf := peerWithMost(status, func(l watch.Link, n int) bool { return !l.Eager && (l.From == n || l.To == n) })
	sent := s.docker("exec", s.project+"-"+leaf, "/peer", "send", "--jaeger", s.jaeger, "hello")
	message := regexp.MustCompile(`http://\S+`).FindString(sent)
	eventually(t, "Jaeger has the message at six peers", func() bool {
		return strings.Count(string(get(t, strings.Replace(message, "/trace/", "/api/traces/", 1))), `"serviceName"`) == 6
	})
	wantMessage(t, p.openTrace(message), 6)
	p.keepTrace("jaeger-message")

	// The peers that have dialled the victim replace those links.
	victim := peerWithMost(status, func(l watch.Link, n int) bool { return l.To == n })
	s.docker("kill", s.project+"-"+victim)
	var kill string
	eventually(t, "the lab's log links to the kill's trace, and Jaeger has it", func() bool {
		kill = regexp.MustCompile(`/trace/\w+`).FindString(s.compose("logs", "lab"))
		return kill != "" && strings.Contains(string(get(t, s.jaeger+"/api/traces/"+filepath.Base(kill))), `"fault `)
	})
	time.Sleep(time.Second) // the collector may pass the trace on in two batches
	wantKill(t, p.openTrace(s.jaeger+kill), victim)
	p.keepTrace("jaeger-kill")
}

// peerWithMost returns the name of the peer for which the most links count. It never chooses the root.
func peerWithMost(status *control.Status, counts func(link watch.Link, peer int) bool) (name string) {
	most := -1
	for _, p := range status.Peers {
		links := slices.DeleteFunc(slices.Clone(status.Links), func(l watch.Link) bool { return !counts(l, p.Number) })
		if !p.Root && len(links) > most {
			most = len(links)
			name = p.Name
		}
	}
	return name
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
	lab     string // the address of the lab's page
}

func startStack(t *testing.T) *stack {
	t.Helper()
	root, err := filepath.Abs("../../..")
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
	s.lab = forward(t, s.compose("port", "lab", "7700"))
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

// awaitTree waits until the six peers are one mesh with five eager links.
func (s *stack) awaitTree() *control.Status {
	s.t.Helper()
	var status control.Status
	eventually(s.t, "six peers have a tree", func() bool {
		status = control.Status{}
		_ = json.Unmarshal(get(s.t, s.lab+"/api/status"), &status) // the lab may not answer yet
		eager := slices.DeleteFunc(slices.Clone(status.Links), func(l watch.Link) bool { return !l.Eager })
		return status.Figures.Peers == 6 && status.Figures.Meshed && len(eager) == 5
	})
	return &status
}

func (s *stack) compose(args ...string) string {
	s.t.Helper()
	return s.docker(append([]string{"compose"}, args...)...)
}

func (s *stack) docker(args ...string) string {
	s.t.Helper()
	cmd := exec.Command("docker", args...) // without the test's context, which ends before the cleanup
	cmd.Env = append(os.Environ(), s.env...)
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
	if os.Getenv(isolatedVariable) != "" {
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
	if os.Getenv(isolatedVariable) == "" {
		t.Skip("the tests have no network namespace of their own")
	}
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

func eventually(t *testing.T, what string, ok func() bool) {
	t.Helper()
	for deadline := time.Now().Add(2 * patience); !ok(); time.Sleep(200 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("it never came true that", what)
		}
	}
}
