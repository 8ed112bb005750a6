package integration_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"hearsay/internal/evidence"
	"hearsay/internal/nightly"
	"hearsay/internal/testkit"
)

// breakage is an edit of one line that breaks a basic rule of docs/design.md.
type breakage struct {
	rule     string // Some words of the rule.
	old, new string
	prints   []string // What the failing test must print.
}

// breakages has one edit for each row of the table, in the same order.
var breakages = []breakage{
	{rule: "by UDP multicast", old: "m.running.Go(func() { m.read(m.shared, false) })", new: "// m.running.Go(func() { m.read(m.shared, false) })"},
	{rule: "enough to join", old: "addrs = o.withNextPorts(addrs)", new: "addrs = nil"},
	{rule: "ports 49152", old: " || port != 0 && port < wire.MinPort", new: ""},
	{rule: "lines of ASCII", old: `"HELLO "`, new: `"HELLO\xff"`},
	{rule: "a few outgoing links", old: "lacking, dials := o.cfg.Links-o.out, 0", new: "lacking, dials := 1-o.out, 0"},
	{rule: "at least as many", old: "case c.Serve < c.Links:", new: "case false:"},
	{rule: "siphoner", old: "return p != nil && p.met &&", new: "return true || p != nil && p.met &&"},
	{rule: "makes room", old: "return o.giveUp(o.spare(false, c.purpose), c)", new: "return false"},
	{rule: "at most one link", old: "if planted.On(planted.SecondLink) {", new: "if !planted.On(planted.SecondLink) {"},
	{rule: "silent neighbor", old: "return SilentFor", new: "return 2 * SilentFor"},
	{
		rule: "replaces a lost link", old: "for o.lacking() > 0 {", new: "for o.lacking() > 0 && o.heal.began.IsZero() {",
		prints: []string{"Links before:", "Links after:", "peer-4 ", "*.log", "jaeger-traces.json"},
	},
	{rule: "every peer once", old: "case m.Seq > o.Upto:", new: "case m.Seq >= o.Upto:"},
	{rule: "one OpenTelemetry trace", old: "ids := s.hopContext(e)", new: "ids := wire.Context{}"},
}

// basicRule is a row of the table, with its edit. Its paths are absolute.
type basicRule struct {
	breakage
	file, test, testFile string
}

func readText(t *testing.T, file string) string {
	t.Helper()
	data, err := os.ReadFile(file)
	require.NoError(t, err)
	return string(data)
}

func basicRules(t *testing.T) (rules []basicRule) {
	t.Helper()
	docs, err := filepath.Abs(filepath.Join(repo, "docs"))
	require.NoError(t, err)
	row := regexp.MustCompile(`(?m)^\| (.+) \| \[.+\]\((.+)\) \| \[(Test\w+)\]\((.+)\) \|`)
	rows := row.FindAllStringSubmatch(readText(t, filepath.Join(docs, "design.md")), -1)
	require.Len(t, rows, len(breakages), "each basic rule needs an edit that breaks it")
	for i, cells := range rows {
		require.Contains(t, cells[1], breakages[i].rule)
		rules = append(rules, basicRule{breakages[i], filepath.Join(docs, cells[2]), cells[3], filepath.Join(docs, cells[4])})
	}
	return rules
}

func TestTheEditsThatBreakTheBasicRulesStillApply(t *testing.T) {
	tutorial := readText(t, filepath.Join(repo, "docs", "tutorial.md"))
	taught := 0
	for _, r := range basicRules(t) {
		require.Equal(t, 1, strings.Count(readText(t, r.file), r.old), "occurrences of %q in %s", r.old, r.file)
		if strings.Contains(tutorial, "```diff\n-"+r.old+"\n+"+r.new+"\n```") && strings.Contains(tutorial, "-run "+r.test) {
			taught++
		}
	}
	require.Equal(t, strings.Count(tutorial, "```diff"), taught, "each edit of the tutorial must be one of these, with its test")
}

// The edits go into an overlay of the Go command, so the checkout stays as it is.
func TestBreakingABasicRuleFailsItsTest(t *testing.T) {
	testkit.Slow(t)
	nightly.Only(t)
	needDocker(t)
	for _, r := range basicRules(t) {
		t.Run(r.rule, func(t *testing.T) {
			folder := t.TempDir()
			edited := filepath.Join(folder, "edited.go")
			require.NoError(t, os.WriteFile(edited, []byte(strings.Replace(readText(t, r.file), r.old, r.new, 1)), 0o644))
			replacements, err := json.Marshal(map[string]map[string]string{"Replace": {r.file: edited}})
			require.NoError(t, err)
			overlay := filepath.Join(folder, "overlay.json")
			require.NoError(t, os.WriteFile(overlay, replacements, 0o644))

			test := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "-count=1", "-failfast", "-timeout=8m", "-run", "^"+r.test+"$")
			test.Dir = filepath.Dir(r.testFile)
			// The programs and images that the test builds get the overlay too, so it shares no image.
			test.Env = append(test.Environ(), "GOFLAGS="+os.Getenv("GOFLAGS")+" -overlay="+overlay,
				"HEARSAY_TEST_IMAGE_TAG=", "HEARSAY_TEST_QUICK=", "HEARSAY_NIGHTLY=", evidence.FolderVariable+"="+folder)
			test.Env = append(test.Env, "RAPID_NOFAILFILE=true") // A property test would save its failure in the checkout.
			output, _ := test.CombinedOutput()                   // The output tells a failed test from a failed build.
			t.Log(strings.ReplaceAll(string(output), "--- FAIL", "failed, as it should"))
			for _, text := range append(r.prints, "--- FAIL: "+r.test) {
				require.True(t, strings.Contains(string(output), text), "with %q in %s, the output lacks %q", r.new, r.file, text)
			}
		})
	}
}
