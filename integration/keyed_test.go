package integration_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"hearsay/internal/nightly"
	"hearsay/peer/keys"
)

// The same compose.yaml with peer/deploy/keyed.yaml and a key file: peers and lab talk as before, and a stranger on their network gets
// nothing.
//
//	peer-1 … peer-3 ── lab        stranger: no link, no API, no page
func TestComposeKeyed(t *testing.T) {
	nightly.Only(t)
	t.Parallel()
	project := "hearsay-compose-" + run + "-keyed"
	key := keys.Generate()
	file := filepath.Join(t.TempDir(), "mesh.key")
	must(t, "write the key", os.WriteFile(file, []byte(key), 0o644))
	override := filepath.Join(t.TempDir(), "override.yaml")
	must(t, "write the override", os.WriteFile(override, []byte("secrets: {mesh.key: {file: "+file+"}}\n"), 0o644))
	c, compose := composeProject(t, project, "compose.yaml", "peer/deploy/keyed.yaml", composeOverride(t), override)
	do := func(args ...string) string {
		t.Helper()
		return c.must(t, "docker", append(slices.Clone(compose), args...)...)
	}
	do("up", "--detach", "--no-build", "--no-deps", "--scale", "peer=3", "--wait", "peer", "lab", "otel-collector", "jaeger")
	three := awaitReplicas(t, project, 3)
	page := labPage{"http://" + strings.TrimSpace(do("port", "lab", "7700"))}
	page.awaitPeers(t, 3)
	sent := strings.Fields(do("exec", "--no-TTY", "peer", "/peer", "send", "--title", "members only"))
	awaitUnlogged(t, three, "members only")

	// Jaeger asks for no key, so it gets the message's trace without its text.
	j := jaeger{"http://" + strings.TrimSpace(do("port", "jaeger", "16686"))}
	for _, span := range awaitTitle(t, j, sent[slices.Index(sent, "trace")+1], publishSpan, 3).Spans {
		if tags := fmt.Sprint(span.Tags); strings.Contains(tags, "members") {
			t.Errorf("%s of %s has the payload: %s", span.Name, span.Service, tags)
		}
	}

	for _, stranger := range []struct {
		args []string
		says string
	}{
		{[]string{"status", "--to", "peer:7070"}, "it has a key"},
		{[]string{"send", "--once", "--within", "3s", "let me in"}, "no other peer was found"},
		{[]string{"status", "--to", "lab:7700"}, "only from the machine that it runs on"},
	} {
		args := append([]string{"run", "--rm", "--network", project + "_default", peer.image(t)}, stranger.args...)
		if out, err := c.run(t.Context(), "docker", args...); err == nil || !strings.Contains(err.Error(), stranger.says) {
			t.Errorf("a stranger's %v: %q, %v; want %q", stranger.args, out, err, stranger.says)
		}
	}

	if log := do("logs", "lab"); strings.Contains(log, "has no key") {
		t.Errorf("the lab warns of an open mesh:\n%s", log)
	}

	all := strings.Fields(do("ps", "--all", "--quiet"))
	secret := strings.TrimPrefix(key, "hearsay-key-1:")
	for what, said := range map[string]string{"docker inspect": c.must(t, "docker", append([]string{"inspect"}, all...)...), "the logs": do("logs")} {
		if len(said) == 0 || strings.Contains(said, secret) {
			t.Errorf("%s of %d containers: the key stands there, or nothing at all", what, len(all))
		}
	}

	// With the socket the lab breaks things: its helpers have the peers' key.
	c.env = append(c.env, "LAB_SOCKET="+engine.Socket, "LAB_USER=0")
	do("up", "--detach", "--no-build", "--no-deps", "--wait", "lab")
	page.url = "http://" + strings.TrimSpace(do("port", "lab", "7700"))
	page.awaitPeers(t, 3)
	if out := do("exec", "--no-TTY", "lab", "/lab", "kill", "3"); !strings.Contains(out, "killed.") {
		t.Errorf("the lab with the socket says %q", out)
	}
	page.awaitPeers(t, 2)
}

// awaitUnlogged waits until each replica has a message, and checks that its log lacks the text.
func awaitUnlogged(t *testing.T, replicas []replica, text string) {
	t.Helper()
	for _, r := range replicas {
		eventually(t, patience, fmt.Sprintf("%s has %q", r.status.Name, text), func() error {
			out, err := command{}.run(t.Context(), "docker", "exec", r.id, "/peer", "listen", "--history", "--until", "now", "--allow-incomplete")
			if err == nil && !strings.Contains(out, text) {
				err = fmt.Errorf("it has %q", out)
			}
			return err
		})
		if log := (command{}).must(t, "docker", "logs", r.id); strings.Contains(log, text) {
			t.Errorf("the log of %s has the payload:\n%s", r.status.Name, log)
		}
	}
}
