package integration_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"go.yaml.in/yaml/v3"
)

// composeFile has the parts of compose.yaml that the stories need, with the defaults of its variables.
type composeFile struct {
	Services map[string]struct {
		Image   string
		Command []string
		Configs []struct{ Source, Target string }
	}
	Configs map[string]struct{ File string }
}

// withDefault matches ${NAME:-default} in compose.yaml.
var withDefault = regexp.MustCompile(`\$\{\w+:-([^}]*)\}`)

func readCompose() (project composeFile, err error) {
	text, err := os.ReadFile(filepath.Join(repo, "compose.yaml"))
	if err != nil {
		return project, err
	}
	return project, yaml.Unmarshal(withDefault.ReplaceAll(text, []byte("$1")), &project)
}

// cleanEnvironment returns this process's environment without the user's own settings for hearsay, for compose, and for
// the variables of the compose files. In this environment, compose ignores the user's .env.
func cleanEnvironment() ([]string, error) {
	read, err := variablesOfComposeFiles()
	if err != nil {
		return nil, err
	}
	env := slices.DeleteFunc(os.Environ(), func(setting string) bool {
		name, _, _ := strings.Cut(setting, "=")
		if name == "DOCKER_DEFAULT_PLATFORM" {
			return true // the tests build their images for the engine's own platform
		}
		prefix, _, _ := strings.Cut(name, "_")
		return slices.Contains(read, name) || slices.Contains([]string{"PEER", "LAB", "OTEL", "COMPOSE", "HEARSAY"}, prefix)
	})
	return append(env, "COMPOSE_ENV_FILES="+os.DevNull), nil
}

var variablesOfComposeFiles = sync.OnceValues(func() (names []string, err error) {
	for _, pattern := range []string{"compose.yaml", "peer/deploy/*.yaml", "docs/examples/*/compose.yaml"} {
		files, err := filepath.Glob(filepath.Join(repo, pattern))
		if err != nil || len(files) == 0 {
			return nil, errors.Join(fmt.Errorf("no file matches %s", pattern), err)
		}
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil {
				return nil, err
			}
			var document yaml.Node
			if err := yaml.Unmarshal(text, &document); err != nil {
				return nil, fmt.Errorf("%s: %w", file, err)
			}
			names = append(names, variablesIn(&document)...)
		}
	}
	return names, nil
})

// interpolated matches $NAME, ${NAME, and the $$ that stands for a dollar sign.
var interpolated = regexp.MustCompile(`\$(?:\$|\{?([A-Za-z_]\w*))`)

// variablesIn returns the variables that compose reads for a part of a file: those that it interpolates, and those that it
// passes on because an environment or the arguments of a build list them without a value.
func variablesIn(n *yaml.Node) (names []string) {
	for _, match := range interpolated.FindAllStringSubmatch(n.Value, -1) {
		if match[1] != "" {
			names = append(names, match[1])
		}
	}
	for i, child := range n.Content {
		names = append(names, variablesIn(child)...)
		isValue := n.Kind == yaml.MappingNode && i%2 == 1
		if isValue && slices.Contains([]string{"environment", "args"}, n.Content[i-1].Value) {
			names = append(names, withoutValue(child)...)
		}
	}
	return names
}

func withoutValue(settings *yaml.Node) (names []string) {
	var list []string
	if settings.Decode(&list) == nil {
		return slices.DeleteFunc(list, func(setting string) bool { return strings.Contains(setting, "=") })
	}
	var values map[string]*string
	if settings.Decode(&values) != nil {
		return nil
	}
	for name, value := range values {
		if value == nil {
			names = append(names, name)
		}
	}
	return names
}

func TestEachWayToReadAVariableIsFound(t *testing.T) {
	var document yaml.Node
	must(t, "parse", yaml.Unmarshal([]byte(`
x-shared: &shared {MERGED: }
services:
  a:
    image: $PLAIN   # not $COMMENT
    user: ${OUTER:-${INNER:+0}}
    command: echo $$ESCAPED
    environment: {<<: *shared, PASSED: , SET: "1"}
    build: {args: [LISTED, GIVEN=1]}
`), &document))
	got := slices.Sorted(slices.Values(variablesIn(&document)))
	if want := []string{"INNER", "LISTED", "MERGED", "OUTER", "PASSED", "PLAIN"}; !slices.Equal(got, want) {
		t.Errorf("the variables are %v, want %v", got, want)
	}
}

func TestComposeIgnoresTheUsersSettings(t *testing.T) {
	needCompose(t)
	checkout := t.TempDir()
	config := func() string {
		return command{}.must(t, "docker", "compose", "--file", "compose.yaml", "--project-directory", checkout, "--profile", "*", "config")
	}
	want := config()
	must(t, "write .env", os.WriteFile(filepath.Join(checkout, ".env"), []byte("LAB_SOCKET=/var/run/docker.sock\n"), 0o600))
	t.Setenv("JAEGER_TRACES", "7")
	t.Setenv("COMPOSE_PROJECT_NAME", "mine")
	if got := config(); got != want {
		t.Errorf("with the user's settings the project is\n%s\nand without them\n%s", got, want)
	}
}

func TestTheUsersDefaultPlatformDoesNotReachCompose(t *testing.T) {
	t.Setenv("DOCKER_DEFAULT_PLATFORM", "linux/s390x")
	env, err := cleanEnvironment()
	must(t, "clean the environment", err)
	if slices.Contains(env, "DOCKER_DEFAULT_PLATFORM=linux/s390x") {
		t.Error("compose gets the user's platform, and would refuse the images of the tests")
	}
}

// The story names its images itself, so that it can be copied.
func TestTheStoryHasTheImagesOfCompose(t *testing.T) {
	project, err := readCompose()
	must(t, "read compose.yaml", err)
	story, err := os.ReadFile("heal_test.go")
	must(t, "read the story", err)
	for _, service := range []string{"otel-collector", "jaeger"} {
		if image := project.Services[service].Image; !strings.Contains(string(story), `"`+image+`"`) {
			t.Errorf("heal_test.go does not run %s", image)
		}
	}
}
