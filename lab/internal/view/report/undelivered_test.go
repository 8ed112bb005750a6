package report

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// cutFor makes the folder of a run in which one of four peers misses 30 messages for eight seconds.
func cutFor(t *testing.T, retain string) *Data {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "run")
	write(t, dir, 1, `
name: A cut
peers: 4
options: {retain: `+retain+`}
steps: [wait: meshed, sleep: 1s, send: {from: 1, count: 10}, wait: delivered, isolate: 4, send: {from: 1, count: 30, rate: 30/s}, sleep: 8s, heal: all, sleep: 2s]
expect: [lost: 0]
`, nil)
	d, err := Load(dir)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func readFile(t *testing.T, dir, name string) string {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(dir, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// wantNoneFaster compares two runs, and wants no change of latency to be given.
func wantNoneFaster(t *testing.T, a, b *Data, why string) {
	t.Helper()
	var out strings.Builder
	if err := (Comparison{a, b}).Text(&out); err != nil {
		t.Fatal(err)
	}
	lines := regexp.MustCompile(`(?m)^  (latency_|ldh_|flowed_).*`).FindAllString(out.String(), -1)
	for _, l := range lines {
		if !strings.Contains(l, "not comparable: "+why) {
			t.Errorf("want %q in %q", why, l)
		}
	}
	if len(lines) != 6 || !strings.Contains(out.String(), "  expired ") {
		t.Errorf("the comparison is\n%s", &out)
	}
}

func TestWhatExpiredIsShown(t *testing.T) {
	kept, expired := cutFor(t, "1m"), cutFor(t, "2s")
	const warning = "Only 90 of 120 deliveries were made (reliability 75 %): 30 expired"
	for what, text := range map[string]string{
		"the summary": expired.Summary(), "the page": readFile(t, expired.Dir, fileReport), "junit": readFile(t, expired.Dir, "junit.xml"),
	} {
		if !strings.Contains(text, warning) || strings.Contains(text, `class="banner ok"`) {
			t.Errorf("%s does not warn", what)
		}
	}
	lowest := 1.0
	for _, p := range expired.coverage()[1].Points {
		lowest = min(lowest, p.Y)
	}
	if lowest != 2.0/3 {
		t.Errorf("coverage falls to %v, want two of three peers", lowest)
	}
	lines := expired.latencies()
	if points := lines[len(lines)-1].Points; points[len(points)-1].Y != 0.25 {
		t.Errorf("10 of 40 messages reached all peers, and the latency curve ends at %+v", points[len(points)-1])
	}
	if len(kept.Warnings()) > 0 || kept.Verdict.Figures.LatencyMax <= expired.Verdict.Figures.LatencyMax {
		t.Errorf("the run that kept all should be the slower one, without a warning: %+v", kept.Verdict)
	}
	wantNoneFaster(t, kept, expired, "B left more undelivered")
	wantNoneFaster(t, expired, kept, "A left more undelivered")
	if o := (Comparison{kept, kept}).Object(); o.Incomparable != "" {
		t.Errorf("a run cannot be compared with itself: %s", o.Incomparable)
	}
}

// The folder is from a version that called a run fully reliable in which 30 of 120 deliveries expired.
func TestAFolderWithoutExpiredOpens(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "run")
	if err := os.CopyFS(dir, os.DirFS("testdata/without-expired")); err != nil {
		t.Fatal(err)
	}
	d, err := Build(dir)
	if err != nil {
		t.Fatal(err)
	}
	if f := d.Verdict.Figures; !d.Verdict.OK || f.Delivered != 90 || f.Expired != -1 || len(d.Messages) != 40 {
		t.Errorf("it is read as %+v", d.Verdict)
	}
	if !strings.Contains(readFile(t, dir, fileReport), "at least 30 deliveries expired, so reliability is at most 75 %") {
		t.Errorf("the page does not warn; the warnings are %q", d.Warnings())
	}
	wantNoneFaster(t, cutFor(t, "1m"), d, "B left more undelivered")
}

func TestWhatDiedWithItsPublisherIsShown(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "run")
	write(t, dir, 1, `
name: Last words
peers: 4
steps: [wait: meshed, send: {from: 1, count: 2}, wait: delivered, isolate: 4, send: {from: 4, count: 10}, sleep: 5s, kill: 4, heal: all]
expect: [lost: 0]
`, nil)
	d, err := Load(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{d.Summary(), readFile(t, dir, fileReport)} {
		if !d.Verdict.OK || !strings.Contains(text, "10 of 12 accepted messages died with the publisher") {
			t.Errorf("it is not told in %.600s", text)
		}
	}
}

// The peer that was cut off need not learn of all that expired.
func TestThePageSaysWhatWasCheckedOfCounters(t *testing.T) {
	page := readFile(t, cutFor(t, "2s").Dir, fileReport)
	if !strings.Contains(page, "published and delivered match the lab's count") || strings.Contains(page, "what expired is among") {
		t.Errorf("the page says %s", regexp.MustCompile(`sub counters.*`).FindString(page))
	}
}
