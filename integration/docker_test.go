package integration_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"sync"
	"testing"
	"time"

	"hearsay/integration/internal/testengine"
	"hearsay/internal/testkit"
)

// engine is the Docker engine of this run. TestMain sets it, unless the tests are short.
var engine testengine.Engine

var composePlugin = testkit.Need{What: "`docker compose`", Remedy: "install Docker's compose plugin (on a closed network, run .ci/offline/build)"}

// missingForCompose returns what this machine lacks to run `docker compose`. The error is nil if it lacks nothing.
var missingForCompose = sync.OnceValues(func() (testkit.Need, error) {
	if errors.Is(engine.Err, testengine.ErrNoEngine) {
		return testkit.Docker, engine.Err
	}
	return composePlugin, exec.Command("docker", "compose", "version").Run()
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
	if errors.Is(engine.Err, testengine.ErrNoEngine) {
		testkit.Missing(t, testkit.Docker, engine.Err)
	}
	must(t, "use the Docker engine", engine.Err)
}

func needCompose(t testing.TB) {
	t.Helper()
	needDocker(t)
	if need, err := missingForCompose(); err != nil {
		testkit.Missing(t, need, err)
	}
}

// pullWithin is how long a registry may take to deliver an image.
const pullWithin = 10 * time.Minute

// needTracingImages pulls the images of the collector and Jaeger, if they are missing. If it cannot, it fails the test with
// one line, where Testcontainers would retry for a quarter of an hour.
func needTracingImages(t testing.TB) {
	t.Helper()
	needDocker(t)
	must(t, "get the images of the collector and Jaeger", pullTracingImages())
}

var pullTracingImages = sync.OnceValue(func() error {
	ctx, cancel := context.WithTimeout(context.Background(), pullWithin)
	defer cancel()
	project, err := readCompose()
	if err != nil {
		return err
	}
	for _, service := range []string{"otel-collector", "jaeger"} {
		image := project.Services[service].Image
		if err := engine.Pull(ctx, image); err != nil {
			return fmt.Errorf("%s is missing and cannot be pulled (%w): try `docker pull`, or on a closed network .ci/offline/build", image, err)
		}
	}
	return nil
})

// needComposeImages prepares a test that starts compose.yaml.
func needComposeImages(t testing.TB) {
	t.Helper()
	needCompose(t)
	if engine.Remote {
		t.Skipf("compose.yaml mounts files of this checkout and serves its pages on loopback, but the Docker engine is on %s", engine.Host)
	}
	needTracingImages(t)
}

// prepareImages returns the peer's image, built from this checkout, once the images for tracing are there too.
func prepareImages(t testing.TB) string {
	t.Helper()
	needTracingImages(t)
	return peer.image(t)
}

// Without this test, `go test ./integration` would print a bare "ok" on a machine where every test is skipped.
func TestDockerAndComposeAreThere(t *testing.T) {
	skipIfShort(t)
	need, err := missingForCompose()
	if err == nil {
		return
	}
	if os.Getenv("CI") == "" && !testing.Verbose() {
		why := need.String()
		if need == testkit.Docker {
			why = err.Error() // it names the engine's address too
		}
		tellPastGoTest("integration: tests are SKIPPED, since " + why)
	}
	// go test would reuse this result after Docker is installed. It reuses none that depends on a folder that has changed since.
	t.Chdir(os.TempDir())
	testkit.Missing(t, need, err)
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
