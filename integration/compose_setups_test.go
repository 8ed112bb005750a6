package integration_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"hearsay/internal/nightly"
)

// officeProxy writes an override with the variables that Docker adds to each container if its configuration names a proxy.
// Nothing listens at this proxy's address, so whatever is sent there is lost.
func officeProxy(t *testing.T) string {
	t.Helper()
	text := "services:\n"
	for _, service := range []string{"peer", "otel-collector", "jaeger", "lab"} {
		text += "  " + service + ": {environment: {HTTP_PROXY: 'http://127.0.0.1:3128', HTTPS_PROXY: 'http://127.0.0.1:3128'}}\n"
	}
	return writeTempFile(t, "proxy.yaml", text)
}

// writeTempFile writes a file that only its owner can read, and returns its path.
func writeTempFile(t *testing.T, name, text string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), name)
	must(t, "write "+name, os.WriteFile(file, []byte(text), 0o600))
	return file
}

// resolvedProject is compose.yaml with all its profiles, as Compose understands it.
type resolvedProject struct {
	Name     string
	Services map[string]struct {
		Image       string
		Build       struct{ Context string }
		Ports       []struct{ Published string }
		Configs     []struct{ Source string }
		Volumes     []struct{ Type string }
		Tmpfs       []string
		SecurityOpt []string `json:"security_opt"`
	}
}

func resolveProject(t *testing.T, env ...string) (project resolvedProject) {
	t.Helper()
	needCompose(t)
	out := command{env: env}.must(t, "docker", "compose", "--file", "compose.yaml", "--profile", "*", "config", "--format", "json")
	must(t, "read the project", json.Unmarshal([]byte(out), &project))
	return project
}

// The tests have neither SELinux nor Podman, so this one looks for what these are known to refuse.
func TestComposeSuitsSELinuxAndPodman(t *testing.T) {
	t.Parallel()
	for name, s := range resolveProject(t).Services {
		if len(s.Configs)+len(s.Volumes) > 0 && !slices.Contains(s.SecurityOpt, "label=disable") {
			t.Errorf("SELinux would keep %s from the files that it mounts", name)
		}
		if !slices.Contains(s.SecurityOpt, "no-new-privileges:true") {
			t.Errorf("%s has lost no-new-privileges: %v", name, s.SecurityOpt)
		}
		if tmpfs := strings.Join(s.Tmpfs, " "); strings.Contains(tmpfs, "uid=") || strings.Contains(tmpfs, "gid=") {
			t.Errorf("Podman refuses the tmpfs of %s: %s", name, tmpfs)
		}
	}
}

func TestTheManualKeepsASecondCheckoutApart(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile(filepath.Join(repo, "docs/reference/install.md"))
	must(t, "read the manual", err)
	settings := regexp.MustCompile("(?s)```ini\n(COMPOSE_PROJECT_NAME=.*?)```").FindSubmatch(page)
	if settings == nil {
		t.Fatal("the manual has no .env for a second checkout")
	}
	claims := func(project resolvedProject) []string {
		all := []string{"the project " + project.Name}
		for _, s := range project.Services {
			if s.Build.Context != "" {
				all = append(all, "the image "+s.Image)
			}
			for _, port := range s.Ports {
				all = append(all, "the port "+port.Published)
			}
		}
		return all
	}
	first := claims(resolveProject(t))
	for _, claim := range claims(resolveProject(t, strings.Fields(string(settings[1]))...)) {
		if slices.Contains(first, claim) {
			t.Errorf("the two checkouts share %s", claim)
		}
	}
}

// A clone under umask 077 has files that only its owner can read. The collector and Prometheus read three of them.
func TestComposeRunsFromAPrivateCheckout(t *testing.T) {
	nightly.Only(t)
	t.Parallel()
	override := "services: {prometheus: {ports: !reset []}}\nconfigs:\n"
	for config, source := range map[string]string{
		"otel-collector": "otel-collector.yaml", "prometheus": "peer/deploy/prometheus.yaml", "alerts": "peer/deploy/alerts.yaml",
	} {
		text, err := os.ReadFile(filepath.Join(repo, source))
		must(t, "read "+source, err)
		file := writeTempFile(t, config, string(text))
		if os.Getuid() == 0 {
			must(t, "give the file to an ordinary user", os.Chown(file, 1000, 1000))
		}
		override += fmt.Sprintf("  %s: {file: %q}\n", config, file)
	}
	s := &stack{t: t, project: "hearsay-compose-" + run + "-private"}
	s.docker, s.compose = composeProject(t, s.project, "compose.yaml", writeTempFile(t, "override.yaml", override))
	t.Cleanup(func() {
		s.docker.always(t, "docker", append(slices.Clone(s.compose), "--profile", "metrics", "down", "--timeout", "0")...)
	})
	s.do("up", "--detach", "--no-deps", "--wait", "otel-collector", "prometheus")
	for service, ready := range map[string]string{"otel-collector": "Everything is ready", "prometheus": "Server is ready"} {
		awaitLogLine(t, func() string { return s.do("logs", service) }, ready)
	}
}

// The restart policy starts such a collector again and again, and Compose would take it for one that runs.
func TestUpReportsACollectorThatCannotStart(t *testing.T) {
	nightly.Only(t)
	t.Parallel()
	text, err := os.ReadFile(filepath.Join(repo, "otel-collector.yaml"))
	must(t, "read the collector's configuration", err)
	for name, broken := range map[string]string{
		"misspelled": strings.Replace(string(text), "exporters:", "exportres:", 1),
		"port-taken": strings.Replace(string(text), "0.0.0.0:4318", "0.0.0.0:4317", 1), // This one is valid, and fails later.
	} {
		t.Run(name, func(t *testing.T) {
			override := fmt.Sprintf("configs: {otel-collector: {file: %q}}", writeTempFile(t, "broken.yaml", broken))
			project := "hearsay-compose-" + run + "-" + name
			c, compose := composeProject(t, project, "compose.yaml", writeTempFile(t, "override.yaml", override))
			_, err := c.run(t.Context(), "docker", append(compose, "up", "--detach", "--no-deps", "--wait", "otel-collector")...)
			if err == nil || !strings.Contains(err.Error(), "otel-collector-1 is unhealthy") {
				t.Errorf("`up --wait` ends with %v, want it to name the collector", err)
			}
		})
	}
}
