package integration_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// A builder reuses a step only if it and all steps before it are the same. The first RUN downloads and compiles gRPC and
// OpenTelemetry, which a newcomer's first `docker compose up` should wait for once.
func TestTheDockerfilesShareTheirSlowSteps(t *testing.T) {
	upToFirstRun := func(file string) []string {
		steps := buildSteps(t, file)
		first := slices.IndexFunc(steps, func(step string) bool { return strings.HasPrefix(step, "RUN go build ") })
		if first < 0 || !strings.Contains(steps[first], "otlptracegrpc") {
			t.Fatalf("%s does not begin by compiling the exporters: %q", file, steps)
		}
		return steps[:first+1]
	}
	ofPeer := upToFirstRun("Dockerfile")
	for _, file := range []string{"lab/Dockerfile", "docs/examples/traced/Dockerfile"} {
		if other := upToFirstRun(file); !slices.Equal(ofPeer, other) {
			t.Errorf("the peer's build begins with\n%s\nand %s with\n%s", strings.Join(ofPeer, "\n"), file, strings.Join(other, "\n"))
		}
	}
}

// Only the nightly tier builds the images from source, so a landing checks that they could be built.
func TestTheDockerfilesCopyAllSources(t *testing.T) {
	ignore, err := os.ReadFile(filepath.Join(repo, ".dockerignore"))
	must(t, "read .dockerignore", err)
	for file, program := range map[string]string{"Dockerfile": "./peer", "lab/Dockerfile": "./lab"} {
		steps := buildSteps(t, file)
		for _, imported := range strings.Fields(command{}.must(t, "go", "list", "-deps", program)) {
			path, ours := strings.CutPrefix(imported, "hearsay/")
			folder, _, _ := strings.Cut(path, "/")
			copied := slices.Contains(steps, "COPY "+folder+" ./"+folder)
			inContext := slices.Contains(strings.Fields(string(ignore)), "!"+folder)
			if ours && (!copied || !inContext) {
				t.Fatalf("%s imports %s: %s must copy %s, and .dockerignore must let it in", program, imported, file, folder)
			}
		}
	}
}

// buildSteps returns the instructions of a Dockerfile from its stage "build" on, one to a line and without comments.
func buildSteps(t *testing.T, file string) (steps []string) {
	text, err := os.ReadFile(filepath.Join(repo, file))
	must(t, "read "+file, err)
	for line := range strings.Lines(strings.ReplaceAll(string(text), "\\\n", "")) {
		step := strings.Join(strings.Fields(line), " ")
		isInstruction := step != "" && !strings.HasPrefix(step, "#")
		inStage := len(steps) > 0 || strings.HasSuffix(step, " AS build")
		if isInstruction && inStage {
			steps = append(steps, step)
		}
	}
	return steps
}
