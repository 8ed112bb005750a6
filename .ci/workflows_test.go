package ci_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"
)

// A workflow has the parts of a file in .github/workflows that these tests check.
type workflow struct {
	Env  map[string]string
	Jobs yaml.Node // a node keeps the order of the jobs
}

func readWorkflow(t *testing.T, file string) (w workflow) {
	t.Helper()
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	require.NoError(t, yaml.Unmarshal(text, &w), file)
	return w
}

func TestNoWorkflowFallsBackToStandIns(t *testing.T) {
	files, err := filepath.Glob("../.github/workflows/*.yaml")
	require.NoError(t, err)
	require.NotEmpty(t, files)
	for _, file := range files {
		require.Equal(t, "0", readWorkflow(t, file).Env["HEARSAY_OFFLINE"], file)
	}
}

func TestTheFirstJobTestsTheImagesThatItBuilds(t *testing.T) {
	type step struct{ Run string }
	var job struct {
		Strategy struct{ Matrix struct{ OS []string } }
		RunsOn   string `yaml:"runs-on"`
		Env      map[string]string
		Steps    []step
	}
	// The content of a mapping is its first key, its first value, and so on.
	require.NoError(t, readWorkflow(t, "../.github/workflows/ci.yaml").Jobs.Content[1].Decode(&job))
	require.Equal(t, "${{ matrix.os }}", job.RunsOn)
	require.Subset(t, job.Strategy.Matrix.OS, []string{"ubuntu-24.04", "ubuntu-26.04"})

	commands := slices.DeleteFunc(job.Steps, func(s step) bool { return s.Run == "" })
	require.Equal(t, []step{{"docker compose build"}, {"go test -count=1 ./integration"}}, commands)

	// With other names, package testimage would make its own images, and the job would still pass.
	tag := job.Env["HEARSAY_TEST_IMAGE_TAG"]
	require.NotEmpty(t, tag)
	require.Equal(t, "hearsay-test-peer:"+tag, job.Env["PEER_IMAGE"])
	require.Equal(t, "hearsay-test-lab:"+tag, job.Env["LAB_IMAGE"])
}

func TestANightlyJobTestsWithTheNewestGo(t *testing.T) {
	var jobs map[string]struct {
		Steps []struct {
			Run  string
			With map[string]string
		}
	}
	nightly := readWorkflow(t, "../.github/workflows/nightly.yaml")
	require.NoError(t, nightly.Jobs.Decode(&jobs))

	var versions, commands []string
	for _, step := range jobs["newest-go"].Steps {
		versions = append(versions, step.With["go-version"])
		commands = append(commands, step.Run)
	}
	require.Contains(t, versions, "stable")
	require.Contains(t, commands, "env -u CI make test")
}
