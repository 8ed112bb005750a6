package integration_test

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"hearsay/internal/nightly"
	"hearsay/internal/testkit"
	"hearsay/lab/labtest"
	"hearsay/peer/node"
)

// What a person gets who has just cloned the project: compose.yaml as it is, scaled to six.
//
//	"hello" ─► peer-1 … peer-6 ───► otel-collector ─┬─► jaeger ─► the trace of "hello"
//	                   └───────────────────────────────┴─► lab ────► who heard it from whom
//
// Only the ports of the pages are others, so that the test runs beside somebody's own lab, and the images are those that
// these tests build; TestDockerfile builds the real ones. The machine stands behind an office's HTTP proxy.
func TestCompose(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	project := "hearsay-compose-" + run
	c, compose := composeProject(t, project, "compose.yaml", composeOverride(t), officeProxy(t))
	do := func(args ...string) string {
		t.Helper()
		return c.must(t, "docker", append(slices.Clone(compose), args...)...)
	}
	do("up", "--detach", "--no-build", "--scale", "peer=6", "--wait")

	six := awaitReplicas(t, project, 6)
	page := labPage{"http://" + strings.TrimSpace(do("port", "lab", "7700"))}
	page.awaitPeers(t, 6)
	labLog := func() string { return do("logs", "lab") }
	awaitLogLine(t, labLog, "6 peers in one mesh. Page: http://127.0.0.1:7700/   Jaeger: http://127.0.0.1:16686")
	page.onlyWatches(t)
	if out, err := c.run(t.Context(), "docker", append(slices.Clone(compose), "exec", "--no-TTY", "peer", "/peer", "status", "--to", "lab:7700")...); err == nil || !strings.Contains(err.Error(), "accepts requests only from the machine") {
		t.Errorf("the lab serves another container: %q, %v", out, err)
	}
	j := jaeger{"http://" + strings.TrimSpace(do("port", "jaeger", "16686"))}

	// The page can show the lab's hidden greeting, of which the peers report only spans.
	eventually(t, patience, "the lab knows the path of its greeting", func() error {
		var a labtest.Account
		if err := page.get("/api/explain?message=hello+from+the+lab", &a); err != nil {
			return err
		}
		if a.Heard == 0 || a.Heard != a.Owed || !a.Traced {
			return fmt.Errorf("it knows: %+v", a)
		}
		return nil
	})

	// One message from inside a container whose image holds nothing but the peer, and its trace.
	out := do("exec", "--no-TTY", "--index", "3", "peer", "/peer", "send", "hello", "from", "three")
	trace := regexp.MustCompile(`\b[0-9a-f]{32}\b`).FindAllString(out, -1)
	if len(trace) == 0 {
		t.Fatalf("peer send names no trace: %q", out)
	}
	awaitText(t, six, "peer-3", "hello from three")
	page.awaitTold(t, "hello from three", "peer-3", 5)
	services := map[string]string{}
	var all []string
	for _, r := range six {
		services[r.status.Name] = r.status.Name
		all = append(all, services[r.status.Name])
	}
	eventually(t, patience, "the message's trace in Jaeger", func() error {
		found, err := j.trace(trace[len(trace)-1])
		if err != nil {
			return err
		}
		return messageTree(found, services["peer-3"], all, "")
	})

	// A search at any peer finds it by its text. What a person sends has its text as its title, too.
	if id := awaitFound(t, j, "peer-5", payloadTag, "hello from three"); id != trace[len(trace)-1] {
		t.Errorf("the search finds the trace %s", id)
	}
	do("exec", "--no-TTY", "lab", "/lab", "send", "by", "hand")
	awaitTitle(t, j, awaitFound(t, j, "peer-2", payloadTag, "by hand"), `send "by hand"`, 6)
	page.awaitTold(t, "by hand", "peer-1", 5)

	// Two hundred lines pasted into one, as by docker attach.
	var pasted []string
	for i := range 200 {
		pasted = append(pasted, fmt.Sprintf("line %d of the poem", i+1))
	}
	typist := exec.CommandContext(t.Context(), "docker", "attach", "--sig-proxy=false", six[0].id)
	keyboard, err := typist.StdinPipe()
	must(t, "attach", err)
	must(t, "attach", typist.Start())
	t.Cleanup(func() { typist.Process.Kill(); typist.Wait() })
	_, err = io.WriteString(keyboard, strings.Join(pasted, "\n")+"\n")
	must(t, "type", err)
	awaitText(t, six, "peer-1", pasted...)

	// Scaling while it runs, up and down.
	awaitLogLine(t, labLog, "The mesh is ready")
	do("up", "--detach", "--no-build", "--no-recreate", "--scale", "peer=8", "--wait")
	awaitReplicas(t, project, 8)
	awaitLogLine(t, labLog, "peer-8 joined")
	do("up", "--detach", "--no-build", "--no-recreate", "--scale", "peer=3", "--wait")
	three := awaitReplicas(t, project, 3)
	do("exec", "--no-TTY", "peer", "/peer", "send", "three of us")
	do("exec", "--no-TTY", "peer", "/peer", "health", "--via", project+"-peer-2:7070") // NO_PROXY lacks this name.
	awaitText(t, three, "peer-1", "three of us")

	// What others do the lab sees, and with the socket it does it itself.
	page.awaitPeers(t, 3)
	if out := do("exec", "--no-TTY", "lab", "/lab", "status"); strings.Contains(out, "peer-8") || strings.Contains(labLog(), " died") {
		t.Errorf("after scaling down, the lab says %s%s", out, labLog())
	}
	c.must(t, "docker", "kill", three[1].id)
	page.awaitPeers(t, 2)
	awaitFaultTrace(t, j, awaitLogLine(t, labLog, "without peer-2"), "crash", "peer-2", "peer-1", "peer-3")
	t.Log(labLog())
	if out := do("exec", "--no-TTY", "lab", "/lab", "status"); !regexp.MustCompile(`peer-2 +ended`).MatchString(out) {
		t.Errorf("the lab says of one that was killed: %s", out)
	}
	do("restart", "lab")
	page.url = "http://" + strings.TrimSpace(do("port", "lab", "7700"))
	page.awaitPeers(t, 2)
	if out := do("exec", "--no-TTY", "lab", "/lab", "status"); !strings.Contains(out, "replicas") {
		t.Errorf("started again, the lab says %s", out)
	}
	c.env = append(c.env, "LAB_SOCKET="+engine.Socket)
	do("up", "--detach", "--no-build", "--wait", "lab")
	page.url = "http://" + strings.TrimSpace(do("port", "lab", "7700"))
	page.awaitPeers(t, 2)
	var told struct{ Token string }
	must(t, "what the page of a lab with the socket is told", page.get("/api/page", &told))
	token := regexp.MustCompile(`/#token=(\w+)`).FindStringSubmatch(do("logs", "lab"))
	if told.Token != "" || token == nil {
		t.Errorf("the lab with the socket gives everybody the token %q, and its log %q", told.Token, token)
	}
	out = do("exec", "--no-TTY", "lab", "/lab", "start", "2")
	killed := do("exec", "--no-TTY", "lab", "/lab", "kill", "3")
	awaitFaultTrace(t, j, killed, "kill", "peer-3", "peer-1", "peer-2")
	do("exec", "--no-TTY", "lab", "/lab", "send", "by a helper")
	awaitTitle(t, j, awaitFound(t, j, "peer-2", payloadTag, "by a helper"), `send "by a helper"`, 2)
	out += killed
	for _, says := range []string{"peer-2 started.", "peer-3", "killed."} {
		if !strings.Contains(out, says) {
			t.Errorf("the lab with the socket says %q, want %q in it", out, says)
		}
	}
	page.awaitPeers(t, 2)
	if n := len(runningReplicas(t, project)); n != 2 {
		t.Errorf("%d peers run, want 2", n)
	}
}

// The variables that compose.yaml names move the pages, and what ends by itself is started again.
func TestComposeSettings(t *testing.T) {
	nightly.Only(t)
	t.Parallel()
	needCompose(t)
	c := command{env: []string{"LAB_PORT=17700", "JAEGER_PORT=26686", "PROMETHEUS_PORT=19090"}}
	var project struct {
		Services map[string]struct {
			Restart string
			Ports   []struct {
				Published string
				Target    int
			}
			Environment map[string]string
		}
	}
	out := c.must(t, "docker", "compose", "--file", "compose.yaml", "--profile", "metrics", "config", "--format", "json")
	must(t, "read the project", json.Unmarshal([]byte(out), &project))
	for name, port := range map[string]string{"lab": "17700", "jaeger": "26686", "prometheus": "19090"} {
		if s := project.Services[name]; len(s.Ports) != 1 || s.Ports[0].Published != port {
			t.Errorf("%s is published at %v, want %s", name, s.Ports, port)
		}
	}
	if s := project.Services["lab"]; s.Ports[0].Target != 17700 || s.Environment["LAB_PORT"] != "17700" {
		t.Errorf("the lab takes its page for that of port %s, and is asked at %d", s.Environment["LAB_PORT"], s.Ports[0].Target)
	}
	for name, s := range project.Services {
		if s.Restart != "unless-stopped" {
			t.Errorf("%s has the restart policy %q", name, s.Restart)
		}
	}
}

// Without a profile the stack has its four services, and publishes only the two pages.
func TestPlainComposeHasNoFurtherServiceOrPort(t *testing.T) {
	t.Parallel()
	needCompose(t)
	var project struct {
		Services map[string]struct{ Ports []struct{ Target int } }
	}
	out := command{}.must(t, "docker", "compose", "--file", "compose.yaml", "config", "--format", "json")
	must(t, "read the project", json.Unmarshal([]byte(out), &project))
	ports := map[string]int{}
	for name, s := range project.Services {
		ports[name] = len(s.Ports)
	}
	if want := map[string]int{"peer": 0, "otel-collector": 0, "jaeger": 1, "lab": 1}; !maps.Equal(ports, want) {
		t.Errorf("the services publish %v ports, want %v", ports, want)
	}
}

// composeProject returns what makes a compose command for a project of these files, which ends with the test.
func composeProject(t *testing.T, name string, files ...string) (c command, compose []string) {
	t.Helper()
	needComposeImages(t)
	sweep(t)
	c = command{env: []string{"PEER_IMAGE=" + peer.image(t), "LAB_IMAGE=" + lab.image(t)}}
	compose = []string{"compose", "--project-name", name}
	for _, f := range files {
		compose = append(compose, "--file", f)
	}
	t.Cleanup(func() {
		if t.Failed() {
			explainProject(t, name)
		}
		// Nothing is checked from here on, so no container gets time to flush its spans or to say goodbye.
		c.always(t, "docker", append(slices.Clone(compose), "down", "--volumes", "--timeout", "0")...)
	})
	return c, compose
}

// composeOverride writes what the test changes: nothing but the ports of the pages.
func composeOverride(t *testing.T) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "override.yaml")
	must(t, "write the override", os.WriteFile(file, []byte(`services:
  jaeger: {ports: !override ["127.0.0.1::16686"]}
  lab: {ports: !override ["127.0.0.1::7700"]}
`), 0o644))
	return file
}

// sweep ends the projects of earlier runs that were killed.
func sweep(t *testing.T) {
	t.Helper()
	for _, project := range strings.Fields(command{}.must(t, "docker", "compose", "ls", "--all", "--quiet")) {
		var pid int
		if n, _ := fmt.Sscanf(project, "hearsay-compose-%d-", &pid); n == 0 {
			continue
		}
		if p, err := os.FindProcess(pid); err != nil || p.Signal(syscall.Signal(0)) != nil {
			command{}.always(t, "docker", "compose", "--project-name", project, "down", "--volumes", "--timeout", "1")
		}
	}
}

// A replica is one container of a service that compose or a Swarm made.
type replica struct {
	id     string
	number int
	status node.Status
}

// awaitReplicas waits until so many replicas of the service peer are one mesh, and returns them by number.
// Their names are peer-1 and so on, which they have found by reverse DNS.
func awaitReplicas(t *testing.T, project string, n int) []replica {
	t.Helper()
	var found []replica
	eventually(t, patience, fmt.Sprintf("%d replicas are one mesh", n), func() error {
		found = runningReplicas(t, project)
		return askReplicas(t, found, n)
	})
	rememberLinks(project, found)
	for _, r := range found {
		if want := fmt.Sprintf("peer-%d", r.number); r.status.Name != want {
			t.Errorf("replica %d calls itself %q, not %q", r.number, r.status.Name, want)
		}
	}
	return found
}

// runningReplicas are the containers of the service peer that run, by number.
func runningReplicas(t *testing.T, project string) (found []replica) {
	t.Helper()
	const number = `{{.ID}} {{.Label "com.docker.compose.container-number"}}`
	for line := range strings.Lines(command{}.must(t, "docker", "ps", "--no-trunc", "--format", number,
		"--filter", "label=com.docker.compose.project="+project, "--filter", "label=com.docker.compose.service=peer")) {
		var r replica
		_, err := fmt.Sscan(line, &r.id, &r.number)
		must(t, "a replica's number", err)
		found = append(found, r)
	}
	slices.SortFunc(found, func(a, b replica) int { return cmp.Compare(a.number, b.number) })
	return found
}

// askReplicas reads each one's status by `peer status` in its container, and says what keeps them from being one mesh.
func askReplicas(t *testing.T, replicas []replica, n int) error {
	if len(replicas) != n {
		return fmt.Errorf("there are %d", len(replicas))
	}
	var all []*node.Status
	for i := range replicas {
		out, err := command{}.run(t.Context(), "docker", "exec", replicas[i].id, "/peer", "status")
		if err != nil {
			return err
		}
		if err := json.Unmarshal([]byte(out), &replicas[i].status); err != nil {
			return fmt.Errorf("peer status: %w in %q", err, out)
		}
		all = append(all, &replicas[i].status)
	}
	if why := meshed(all); why != "" {
		return errors.New(why)
	}
	return nil
}

// awaitText waits until every replica but the publisher has written these lines once each, in this order.
func awaitText(t *testing.T, replicas []replica, publisher string, lines ...string) {
	t.Helper()
	var want []string
	for _, line := range lines {
		want = append(want, publisher+": "+line)
	}
	eventually(t, patience, fmt.Sprintf("all have heard %q", lines), func() error {
		for _, r := range replicas {
			var got []string
			logs, err := command{}.run(t.Context(), "docker", "logs", r.id)
			if err != nil {
				return err
			}
			for line := range strings.Lines(logs) {
				line = strings.TrimSpace(line)
				if slices.Contains(want, line) {
					got = append(got, line)
				}
			}
			if r.status.Name == publisher {
				if len(got) > 0 {
					t.Fatalf("%s heard itself: %q", publisher, got)
				}
			} else if !slices.Equal(got, want) {
				return fmt.Errorf("%s has written %q", r.status.Name, got)
			}
		}
		return nil
	})
}
