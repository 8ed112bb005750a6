package integration_test

import (
	"bytes"
	"context"
	"fmt"
	"os/exec"
	"strings"
	"testing"
)

// A command is run in the project's folder. Its environment is that of cleanEnvironment, and env.
type command struct {
	env   []string
	stdin string
}

// run runs it and returns its standard output; the error holds what it wrote to standard error.
func (c command) run(ctx context.Context, name string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir = repo
	env, err := cleanEnvironment()
	if err != nil {
		return "", err
	}
	cmd.Env = append(env, c.env...)
	var out, complaint bytes.Buffer
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(c.stdin), &out, &complaint
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("%s %s: %w\n%s", name, strings.Join(args, " "), err, bytes.TrimSpace(complaint.Bytes()))
	}
	return out.String(), nil
}

// must runs it, and the test fails if it does.
func (c command) must(t testing.TB, name string, args ...string) string {
	t.Helper()
	out, err := c.run(t.Context(), name, args...)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// always runs it, also when the test is over, and only reports that it fails.
func (c command) always(t testing.TB, name string, args ...string) {
	t.Helper()
	_, err := c.run(context.Background(), name, args...)
	reportCleanup(t, err)
}

// reportCleanup fails the test if the removal of containers or of a network has failed.
func reportCleanup(t testing.TB, err error) {
	t.Helper()
	switch {
	case err == nil:
	case strings.Contains(err.Error(), "has active endpoints"):
		// Docker 20.10 can miscount the endpoints of containers that end together. It then keeps the empty network until it restarts.
		t.Log(err)
	default:
		t.Error(err)
	}
}
