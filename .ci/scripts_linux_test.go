// Package ci_test runs the scripts of this folder against stubs of the programs that would change a machine.
package ci_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// A machine is a copy of the scripts, and a folder of stubs that come first on the PATH.
type machine struct {
	t    *testing.T
	root string
}

// newMachine returns a machine on which each check of the group `checks` passes without doing anything.
func newMachine(t *testing.T) machine {
	m := machine{t, t.TempDir()}
	for _, name := range []string{"run", "lib.sh", "wine"} {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		m.write(".ci/"+name, string(text))
	}
	for _, name := range []string{"apidiff", "lint", "lint-scripts", "cost", "cross"} {
		m.stub(".ci/"+name, "")
	}
	for _, name := range []string{"go", "git", "gcc", "docker", "chromium"} {
		m.stub("bin/"+name, "")
	}
	for _, name := range []string{"apt-get", "systemctl"} {
		m.stub("bin/"+name, `echo "changed by `+name+` $*"`)
	}
	m.stub("bin/sudo", `exec "$@"`)
	return m
}

func (m machine) write(name, text string) {
	m.t.Helper()
	path := filepath.Join(m.root, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		m.t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o700); err != nil {
		m.t.Fatal(err)
	}
}

func (m machine) stub(name, script string) { m.write(name, "#!/bin/sh\n"+script+"\n") }

// bash runs a command line in an environment that has nothing but HOME and PATH.
func (m machine) bash(line string) (output string, succeeded bool) {
	command := exec.Command("bash", "-c", line)
	command.Dir = m.root
	command.Env = []string{"HOME=" + m.root, "PATH=" + filepath.Join(m.root, "bin") + ":" + os.Getenv("PATH")}
	printed, err := command.CombinedOutput()
	return string(printed), err == nil
}

// wantPass runs a command line that must succeed, and print a match of each pattern.
func (m machine) wantPass(line string, patterns ...string) string {
	m.t.Helper()
	output, succeeded := m.bash(line)
	if !succeeded {
		m.t.Errorf("%s has failed:\n%s", line, output)
	}
	for _, pattern := range patterns {
		if !regexp.MustCompile("(?m)" + pattern).MatchString(output) {
			m.t.Errorf("%s prints no %s:\n%s", line, pattern, output)
		}
	}
	return output
}

// hasAllPackages turns off the search for packages, which looks at fixed paths of the real machine.
func (m machine) hasAllPackages() {
	m.t.Helper()
	m.wantPass(`sed -i 's/^lacking_for_tests() {$/& return;/' .ci/run`)
}

func TestPackagesAreInstalledOnlyWithConsent(t *testing.T) {
	m := newMachine(t)
	const install = "; source .ci/lib.sh; install_packages jq"
	for _, consent := range []string{"CI=true", "HEARSAY_INSTALL=1"} {
		m.wantPass(consent+install, "^changed by apt-get install .* jq$")
	}
	for _, other := range []string{"CI=", "CI=false", "HEARSAY_INSTALL=0", "SUDO=1"} {
		output, succeeded := m.bash(other + install)
		if succeeded || strings.Contains(output, "changed by") || !strings.Contains(output, "jq', or set HEARSAY_INSTALL=1") {
			t.Errorf("with %s, it succeeds: %t, and prints:\n%s", other, succeeded, output)
		}
	}
}

func TestARunPassesOnOnlyTheConsentThatItGot(t *testing.T) {
	m := newMachine(t)
	m.stub(".ci/cost", `echo "consent: [$CI$HEARSAY_INSTALL$HEARSAY_SWARM$SUDO]"`)
	m.wantPass("bash .ci/run checks", `^consent: \[\]$`, "^ci: all good")
	m.wantPass("CI=true bash .ci/run checks", `^consent: \[true\]$`)
}

func TestWithoutConsentImagesAreOnlyPulled(t *testing.T) {
	m := newMachine(t)
	m.stub(".ci/offline/build", `echo "mode: ${HEARSAY_OFFLINE:-auto}"`)
	m.stub(".ci/newcomer", `printf 'ok \tpackage\n'`)
	m.hasAllPackages()
	m.wantPass("bash .ci/run newcomer", "^mode: 0$")
	m.wantPass("CI=true bash .ci/run newcomer", "^mode: auto$")
}

func TestTheTableShowsAStepThatCouldNotRunAsSkipped(t *testing.T) {
	m := newMachine(t)
	m.stub("bin/uname", "echo Darwin arm64")
	m.stub("govulncheck", "echo 'govulncheck: fetching vulnerabilities: no such host'; exit 1")
	m.stub("bin/go", `[ "$1" != install ] || cp govulncheck "$GOBIN"`)
	output := m.wantPass("HEARSAY_NIGHTLY=1 bash .ci/run checks platforms wine",
		`^ci:( +\d+:\d\d){3}  known vulnerabilities: SKIPPED: the vulnerability database cannot be reached`,
		`^ci:( +\d+:\d\d){3}  macOS, Windows, arm and the rivals$`,
		`^ci:( +\d+:\d\d){3}  the builds for Windows, under Wine: SKIPPED: it needs Linux on amd64`,
		"but 2 of the steps SKIPPED")
	if strings.Contains(output, "all good") {
		t.Errorf("a run with skips is called good:\n%s", output)
	}
}

func TestTheTableShowsTheUnmetNeedsOfTests(t *testing.T) {
	m := newMachine(t)
	m.hasAllPackages()
	m.stub(".ci/race", `printf 'ok \tpackage\n'
		echo 'test:   1 SKIPPED: it needs consent: give it'
		echo 'test:  12 SKIPPED: it needs root: become root'`)
	m.wantPass("bash .ci/run race",
		`^ci:( +\d+:\d\d){3}  tests with the race detector: SKIPPED 1 of its tests: it needs consent: give it$`,
		`^ci: +tests with the race detector: SKIPPED 12 of its tests: it needs root: become root$`)
}

// A group that no job names would never run.
func TestTheWorkflowsRunEachGroupOfTheirTier(t *testing.T) {
	m := newMachine(t)
	for file, tier := range map[string]string{"ci.yaml": "0", "nightly.yaml": "1"} {
		var jobs map[string]struct {
			Strategy struct{ Matrix struct{ Group []string } }
		}
		w := readWorkflow(t, "../.github/workflows/"+file)
		if err := w.Jobs.Decode(&jobs); err != nil {
			t.Fatal(err)
		}
		want := strings.Fields(m.wantPass("HEARSAY_NIGHTLY=" + tier + `; source .ci/lib.sh; echo "${groups[@]}"`))
		if got := jobs["linux"].Strategy.Matrix.Group; !slices.Equal(got, want) {
			t.Errorf("%s runs the groups %v, want %v", file, got, want)
		}
	}
}
