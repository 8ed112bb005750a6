package report

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// legacyFolder returns a copy of a folder that `lab run --engine sim` of release 5c728ae wrote.
func legacyFolder(t *testing.T) string {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata/run-5c728ae")); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestALegacyFolderOpensWhole(t *testing.T) {
	dir := legacyFolder(t)
	d, err := Build(dir)
	if err != nil {
		t.Fatal(err)
	}
	if !d.Verdict.OK || d.Lasted != 2015*time.Millisecond || d.Wall != 55067*time.Microsecond || len(d.Marks) != 3 {
		t.Errorf("ok %v, lasted %v, wall %v, %d marks", d.Verdict.OK, d.Lasted, d.Wall, len(d.Marks))
	}
	if len(d.Peers) != 6 || len(d.Messages) != 5 || len(d.Samples) < 2 {
		t.Fatalf("%d peers, %d messages, %d samples", len(d.Peers), len(d.Messages), len(d.Samples))
	}
	if killed := d.Peers[1]; killed.How != "kill" || d.Since(killed.Ended) != 1005*time.Millisecond {
		t.Errorf("the peer that was killed at 1.005 s is %+v", killed)
	}
	if back := d.Peers[5]; back.Run != 2 || d.Since(back.Started) != 1010*time.Millisecond || !back.Ended.IsZero() {
		t.Errorf("the peer that came back at 1.01 s is %+v", back)
	}
	want := Message{
		Number: 4, Peer: 1, Trace: "beaa626294ab933579592571ae57f81b", Said: 1505 * time.Millisecond,
		Owed: 4, Made: 4, Soon: 4, Last: 212 * time.Microsecond, Hops: 1,
	}
	if d.Messages[3] != want {
		t.Errorf("message 4 is %+v, want %+v", d.Messages[3], want)
	}
	if s := d.Samples[1]; s.At != 255*time.Millisecond || s.Links != 10 || !s.Meshed || s.Duplicates != 12 {
		t.Errorf("the second sample is %+v", s)
	}
	if !slices.Equal(d.Heals, []time.Duration{164516}) {
		t.Errorf("the healing times are %v", d.Heals)
	}
	page, err := os.ReadFile(filepath.Join(dir, fileReport))
	if err != nil || !strings.Contains(string(page), want.Trace) {
		t.Errorf("the page does not show message 4 (%v)", err)
	}
	if err := (Comparison{A: d, B: d}).Page(io.Discard); err != nil {
		t.Error(err)
	}
}

func TestADamagedLegacyFolderNamesFileAndLine(t *testing.T) {
	dir := legacyFolder(t)
	if err := os.WriteFile(filepath.Join(dir, "samples.csv"), []byte("ms,living\n0,many\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	want := `samples.csv beside it: line 2: living: "many" is not a number`
	if _, err := Load(dir); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("%v, want %q in it", err, want)
	}
}
