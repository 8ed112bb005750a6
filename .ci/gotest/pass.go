package main

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"

	"hearsay/internal/testkit"
)

// A pass is one call of `go test`.
type pass struct {
	flags    []string
	packages []string
}

// only narrows the pass to some tests. For a subtest it runs the whole top-level test.
func (p pass) only(tests []testID) pass {
	var packages, names []string
	for _, test := range tests {
		if !slices.Contains(packages, test.Package) {
			packages = append(packages, test.Package)
		}
		names = append(names, test.top().Test)
	}
	slices.Sort(names)
	pattern := "^(" + strings.Join(slices.Compact(names), "|") + ")$"
	return pass{slices.Concat(p.flags, []string{"-run", pattern}), packages}
}

// runAndRepeat runs the pass. If it may use sudo, it then repeats as root the tests that lacked a privilege.
func (p pass) runAndRepeat(resultsFile string) error {
	if !testkit.Allowed("SUDO") || os.Geteuid() == 0 {
		_, err := p.run(resultsFile)
		return err
	}
	results, err := p.run(resultsFile, testkit.RootPassVariable+"=1")
	return errors.Join(err, p.repeatAsRoot(resultsFile, unprivileged(results)))
}

func (p pass) repeatAsRoot(resultsFile string, tests []testID) error {
	if len(tests) == 0 {
		return nil
	}
	sudo, err := sudoCommand()
	if err != nil {
		return fmt.Errorf("repeat %v as root: %w", tests, err)
	}
	fmt.Println("test: repeating as root the tests that lacked a privilege")
	p = p.only(tests)
	// With one package at a time, only one sudo asks for a password.
	p.flags = append(p.flags, "-p", "1", "-count=1", "-exec", sudo)
	_, err = p.run(resultsFile)
	return err
}

// rootsVariables are passed on to the tests, since sudo clears the environment. HOME and GOCACHE are
// not among them, so that root leaves no files in the user's build cache.
var rootsVariables = []string{
	"CI", "PATH", "SEED", "RAPID_SEED", "CGO_ENABLED", "GOFLAGS", "DOCKER_HOST",
	"HEARSAY_NIGHTLY", "HEARSAY_TEST_QUICK", "HEARSAY_TEST_IMAGE_TAG",
}

// sudoCommand returns the value for the flag -exec of `go test`.
func sudoCommand() (string, error) {
	if _, err := exec.LookPath("sudo"); err != nil {
		return "", fmt.Errorf("install sudo, run as root, or unset CI and SUDO: %w", err)
	}
	// A test that builds a program in a network namespace cannot download modules.
	modules, err := exec.Command("go", "env", "GOMODCACHE").Output()
	if err != nil {
		return "", fmt.Errorf("go env: %w", err)
	}
	command := fmt.Sprintf(`sudo env "GOMODCACHE=%s"`, strings.TrimSpace(string(modules)))
	for _, name := range rootsVariables {
		if value, isSet := os.LookupEnv(name); isSet {
			command += fmt.Sprintf(` "%s=%s"`, name, value)
		}
	}
	return command, nil
}

// run calls `go test` with further variables, prints its report, and saves the results.
func (p pass) run(resultsFile string, env ...string) ([]result, error) {
	if len(p.packages) == 0 {
		return nil, nil
	}
	cmd := exec.Command("go", slices.Concat([]string{"test", "-json"}, p.packages, p.flags)...)
	cmd.Env = slices.Concat(os.Environ(), env, []string{testkit.RunVariable + "=" + rand.Text()})
	cmd.Stderr = os.Stderr
	events, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	r := newReport(os.Stdout, slices.Contains(p.flags, "-v"))
	readErr := r.read(events)
	err = cmd.Wait()
	if err != nil {
		err = fmt.Errorf("go test has FAILED, as shown above: %w", err)
	}
	return r.results, errors.Join(err, readErr, save(resultsFile, r.results))
}
