package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"hearsay/internal/testkit"
)

const samples = "hearsay/.ci/gotest/testdata/"

// reportOf runs the real `go test` on a package in testdata.
func reportOf(t *testing.T, sample string) (string, []result) {
	t.Helper()
	cmd := exec.Command("go", "test", "-json", "-vet=off", samples+sample)
	cmd.Env = append(os.Environ(), "CI=", testkit.RootPassVariable+"=")
	events, _ := cmd.CombinedOutput() // some samples fail
	var out strings.Builder
	r := newReport(&out, false)
	if err := r.read(strings.NewReader(string(events))); err != nil {
		t.Fatal(err)
	}
	return out.String(), r.results
}

func TestAPackageThatPassesHasOneLine(t *testing.T) {
	if out, _ := reportOf(t, "needy"); !strings.HasPrefix(out, "ok ") || strings.Count(out, "\n") != 1 {
		t.Errorf("the report is\n%s", out)
	}
}

func TestAPackageThatFailsShowsWhy(t *testing.T) {
	for sample, wanted := range map[string][]string{
		"failing": {"the wrong sum", "\n--- FAIL: TestFails", "panic: the crash", "\nFAIL\t"},
		"broken":  {"undefined: absent", "[build failed]"},
	} {
		out, _ := reportOf(t, sample)
		lacks := slices.ContainsFunc(wanted, func(text string) bool { return !strings.Contains(out, text) })
		if lacks || strings.Contains(out, "all is well") {
			t.Errorf("want %q, and no log of a test that passed:\n%s", wanted, out)
		}
	}
}

func TestAFailedTestFailsThePass(t *testing.T) {
	p := pass{flags: []string{"-vet=off", "-run=TestFails"}, packages: []string{samples + "failing"}}
	if p.runAndRepeat(filepath.Join(t.TempDir(), "results")) == nil {
		t.Error("the pass succeeds")
	}
}

func TestRootRepeatsTheTestsThatLackedAPrivilege(t *testing.T) {
	_, results := reportOf(t, "needy")
	got := pass{}.only(unprivileged(results))
	if !slices.Equal(got.flags, []string{"-run", "^(TestInPart|TestInSubtests)$"}) || !slices.Equal(got.packages, []string{samples + "needy"}) {
		t.Errorf("the pass is %v", got)
	}
}

func TestTheSummaryCountsWhatRanInNoPass(t *testing.T) {
	_, first := reportOf(t, "needy")
	second := []result{{testID: testID{samples + "needy", "TestInSubtests/a"}}}
	file := filepath.Join(t.TempDir(), "results")
	for _, results := range [][]result{first, second} {
		if err := save(file, results); err != nil {
			t.Fatal(err)
		}
	}
	results, err := load(file)
	want := "test:   1 SKIPPED: it needs no-such-tool: install the package tools\n" +
		"test:   2 SKIPPED: " + testkit.Root.String() + "\n"
	if got := summary(results); got != want || err != nil {
		t.Errorf("got (%v)\n%swant\n%s", err, got, want)
	}
}

func TestTheReasonsMustBeTheExpectedOnes(t *testing.T) {
	results := []result{{testID: testID{"a", "TestA"}, Skipped: "it rains today"}}
	for expected, accepted := range map[string]bool{
		"# weather\n\nalways it rains":        true,
		"always it rains\nsometimes it snows": true,
		"always it rains\nalways it snows":    false,
		"sometimes it snows":                  false,
		"sometimes":                           false,
		"often it rains":                      false,
	} {
		if err := compare(results, expected); (err == nil) != accepted {
			t.Errorf("%q: %v", expected, err)
		}
	}
}
