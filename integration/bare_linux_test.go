package integration_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/integration/internal/manual"
	"hearsay/internal/nightly"
	"hearsay/internal/testimage"
	"hearsay/internal/testkit"
)

// buildTimeout is how long the first `docker compose up` may take on a busy machine.
const buildTimeout = 25 * time.Minute

// A new user types one command, and then only follows its log.
//
//	docker compose up --scale peer=6  ─►  two traces, a command that sends, a command that kills
func TestBareCommand(t *testing.T) {
	t.Parallel()
	followBareCommand(t, newPageRun(t, "hearsay-compose-"+run+"-bare"), manual.BlockTimeout)
}

// The same in a clone of the last commit, where the command must first build both images.
func TestBareCommandInACleanClone(t *testing.T) {
	nightly.Only(t)
	needComposeImages(t)
	if err := exec.Command("git", "rev-parse", "HEAD").Run(); err != nil {
		testkit.Missing(t, testkit.History, err)
	}
	clone := t.TempDir()
	command{}.must(t, "git", "clone", "--quiet", ".", clone)
	project := "hearsay-compose-" + run + "-clone"
	t.Cleanup(func() {
		command{}.always(t, "docker", "compose", "--project-name", project, "down", "--volumes", "--timeout", "0")
		testimage.Remove(project + "-peer")
		testimage.Remove(project + "-lab")
	})
	// Other names and ports let the test run beside a user's own stack.
	files := filepath.Join(clone, "compose.yaml") + string(os.PathListSeparator) + composeOverride(t)
	term := newTerminal(t, "COMPOSE_PROJECT_NAME="+project, "COMPOSE_FILE="+files, "PEER_IMAGE="+project+"-peer", "LAB_IMAGE="+project+"-lab")
	term.Dir = clone
	followBareCommand(t, &pageRun{term: term, project: project}, buildTimeout)
}

var closingBlock = regexp.MustCompile(`The mesh is ready\.
.*How it formed: +http://\S+/trace/(\w+)
.*A message: +http://\S+/trace/(\w+)
.*Send your own: +(docker .*)
.*Kill a peer: +(docker kill \S+-(peer-\d))
.*This lab only watches.*
.*echo LAB_SOCKET=.*
.*In PowerShell:
.*Add-Content \.env LAB_SOCKET=.*
`)

func followBareCommand(t *testing.T, r *pageRun, within time.Duration) {
	up := r.term.Start(t.Context(), t, manual.Step{Script: "docker compose up --scale peer=6\n"})
	eventually(t, within, "the log's closing block", func() error {
		if up.Ended() {
			t.Fatalf("the command has ended:\n%s", up.Output())
		}
		return up.Printed("; docker compose up -d --wait lab")
	})
	block := closingBlock.FindStringSubmatch(up.Output())
	if block == nil {
		t.Fatalf("the log has no complete block:\n%s", up.Output())
	}
	formed, message, send, kill, victim := block[1], block[2], block[3], block[4], block[5]
	j := r.jaeger(t)
	six := awaitReplicas(t, r.project, 6)
	eventually(t, patience, "the trace of how the mesh formed", func() error { return formationOf(j, formed, six) })
	r.follow(t, message, nil)
	awaitTitle(t, j, message, `send "hello from the lab"`, 6)
	must(t, "search for a message", traceWith(j, []string{publishSpan, processSpan}))
	for text, want := range map[string]int{"has no key": 1, "echo LAB_SOCKET": 1, "is open": 0, "hello from the lab": 0, "variable is not set": 0} {
		if n := strings.Count(up.Output(), text); n != want {
			t.Errorf("the log has %q %d times, want %d", text, n, want)
		}
	}

	r.do(t, manual.Step{Page: "the log's command to send", Script: send + "\n", Text: "/trace/"})
	awaitTitle(t, j, awaitFound(t, j, "peer-4", payloadTag, "hello"), `send "hello"`, 6)
	r.do(t, manual.Step{Page: "the log's command to kill", Script: kill + "\n"})
	healed := awaitLogLine(t, up.Output, "healed without "+victim)
	if !strings.Contains(healed, "new link") {
		t.Errorf("the kill has led to no new link: %s", healed)
	}
	awaitFaultTrace(t, j, healed, "crash", victim)
	t.Log(up.Output())

	containers := strings.Fields(command{}.must(t, "docker", "compose", "--project-name", r.project, "ps", "--all", "--quiet"))
	inspect := append([]string{"inspect", "--format", "{{.Name}} {{range .Mounts}}{{.Type}} {{end}}"}, containers...)
	if mounts := (command{}).must(t, "docker", inspect...); strings.Contains(mounts, "volume") {
		t.Errorf("`docker compose down` would leave a volume behind:\n%s", mounts)
	}
}

// formationOf returns an error unless the trace has each peer's announcement, and the dial of each
// link, under the service of the peer that acted. A link that has replaced another after the end of
// the trace, as in a rotation, cannot be in it.
func formationOf(j jaeger, id string, peers []replica) error {
	trace, err := j.trace(id)
	if err != nil {
		return err
	}
	root := slices.IndexFunc(trace.Spans, func(s Span) bool { return s.Name == "the mesh formed" })
	if root < 0 {
		return fmt.Errorf("there is no root in %v", trace)
	}
	formed := time.UnixMicro(trace.Spans[root].Start + trace.Spans[root].Duration)
	hasRelinked := slices.ContainsFunc(peers, func(p replica) bool { return len(p.status.EndedLinks) > 0 })
	for _, p := range peers {
		name := p.status.Name
		steps := []string{"announced"}
		for _, l := range p.status.Links {
			isLater := hasRelinked && l.Since.After(formed)
			if l.Dir == "out" && !isLater {
				steps = append(steps, "dialled "+l.Name+": linked")
			}
		}
		for _, step := range steps {
			if !slices.ContainsFunc(trace.Spans, func(s Span) bool { return s.Service == name && strings.HasPrefix(s.Name, step) }) {
				return fmt.Errorf("%s has no %q in %v", name, step, trace)
			}
		}
	}
	return nil
}
