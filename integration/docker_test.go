package integration_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"
)

// missingDocker says in one line what to install or start, or is empty if a Docker engine answers.
var missingDocker = sync.OnceValue(func() string {
	if _, err := exec.LookPath("docker"); err != nil {
		return "there is no docker command: install Docker Engine (https://docs.docker.com/engine/install)"
	}
	if exec.Command("docker", "info").Run() != nil {
		return "no Docker engine answers: start it (systemctl start docker), join the group docker, or set DOCKER_HOST"
	}
	return ""
})

// missingCompose does the same for the compose plugin.
var missingCompose = sync.OnceValue(func() string {
	if missing := missingDocker(); missing != "" {
		return missing
	}
	if exec.Command("docker", "compose", "version").Run() != nil {
		return "there is no `docker compose`: install Docker's compose plugin (on a closed network, run .ci/offline/build)"
	}
	return ""
})

func skipIfShort(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("-short needs no Docker")
	}
}

// needDocker skips the test without a Docker engine, or fails it in CI.
func needDocker(t testing.TB) {
	t.Helper()
	skipIfShort(t)
	if missing := missingDocker(); missing != "" {
		skip(t, "%s", missing)
	}
}

func needCompose(t testing.TB) {
	t.Helper()
	skipIfShort(t)
	if missing := missingCompose(); missing != "" {
		skip(t, "%s", missing)
	}
}

// pullWithin is how long a registry may take to deliver an image.
const pullWithin = 10 * time.Minute

// needComposeImages pulls the images of compose.yaml that are neither here nor built here. It fails the test with one line
// if it cannot.
func needComposeImages(t testing.TB) {
	t.Helper()
	needCompose(t)
	if missing := missingComposeImage(); missing != "" {
		t.Fatal(missing)
	}
}

var missingComposeImage = sync.OnceValue(func() string {
	ctx, cancel := context.WithTimeout(context.Background(), pullWithin)
	defer cancel()
	images, err := command{}.run(ctx, "docker", "compose", "config", "--images", "otel-collector", "jaeger")
	if err != nil {
		return err.Error()
	}
	for image := range strings.FieldsSeq(images) {
		if exec.CommandContext(ctx, "docker", "image", "inspect", image).Run() == nil {
			continue
		}
		if exec.CommandContext(ctx, "docker", "pull", image).Run() != nil {
			return "the image " + image + " is missing and cannot be pulled: on a closed network, run .ci/offline/build"
		}
	}
	return ""
})

// Without this test, `go test ./integration` would print a bare "ok" on a machine where every test is skipped.
func TestDockerAndComposeAreThere(t *testing.T) {
	skipIfShort(t)
	missing := missingCompose()
	if missing == "" {
		return
	}
	if os.Getenv("CI") == "" && !testing.Verbose() {
		tellPastGoTest("integration: tests are SKIPPED, since " + missing)
	}
	// go test would reuse this result after Docker is installed. It reuses none that depends on a folder that has changed since.
	t.Chdir(os.TempDir())
	skip(t, "%s", missing)
}

// tellPastGoTest prints a line where go test itself prints, since go test drops the output of a package that passes.
func tellPastGoTest(line string) {
	for _, path := range []string{fmt.Sprintf("/proc/%d/fd/2", os.Getppid()), "/dev/tty"} {
		// In a regular file go test would write over the line.
		if info, err := os.Stat(path); err != nil || info.Mode().IsRegular() {
			continue
		}
		out, err := os.OpenFile(path, os.O_WRONLY, 0)
		if err != nil {
			continue
		}
		_, _ = fmt.Fprintln(out, line) // there is nowhere else to say it
		_ = out.Close()
		return
	}
	fmt.Fprintln(os.Stderr, line)
}
