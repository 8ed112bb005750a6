//go:build planted

package main

import (
	"io"
	"log"
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"
	"time"

	"hearsay/internal/core/planted"
	"hearsay/lab/internal/sim/check"
)

func TestAPlantedBugLeavesAShrunkScheduleThatFails(t *testing.T) {
	planted.Plant(planted.All()[0].Bug)
	defer planted.Plant(planted.None)
	s := &search{keep: t.TempDir()}
	for seed := uint64(1); s.failed == 0 && seed < 100; seed++ {
		if err := s.run(seed, func(next uint64) bool { return next == seed }); err != nil {
			t.Fatal(err)
		}
	}
	kept, err := check.Parse(onlyFile(t, s.keep))
	if err != nil {
		t.Fatal(err)
	}
	if len(kept.Steps) >= len(wideSchedule(kept.Found).Steps) || kept.Run(check.Options{}).Violation == nil {
		t.Errorf("this schedule is not shrunk, or passes:\n%s", kept)
	}
}

func TestAPlantedFuzzFailureIsFoundAndKept(t *testing.T) {
	const source = `package p
import "testing"
func FuzzLength(f *testing.F) {
	f.Fuzz(func(t *testing.T, text string) {
		if len(text) > 2 { t.Fail() }
	})
}`
	log.SetOutput(io.Discard) // The planted failure would look like a real one.
	defer log.SetOutput(os.Stderr)
	t.Chdir(t.TempDir())
	module := fstest.MapFS{"go.mod": {Data: []byte("module hearsay\ngo 1.26\n")}, "p/p_test.go": {Data: []byte(source)}}
	if err := os.CopyFS(".", module); err != nil {
		t.Fatal(err)
	}
	if err := explore(10*time.Minute, 1, "Fuzz", "finds"); err == nil {
		t.Error("a find is no error")
	}
	const inputs = "p/testdata/fuzz/FuzzLength"
	if kept, want := onlyFile(t, "finds/"+inputs), onlyFile(t, inputs); kept != want {
		t.Errorf("%q is kept, want %q", kept, want)
	}
}

// onlyFile returns the text of the one file in a folder.
func onlyFile(t *testing.T, folder string) string {
	t.Helper()
	files, err := os.ReadDir(folder)
	if err != nil || len(files) != 1 {
		t.Fatalf("%s has %v, want one file: %v", folder, files, err)
	}
	text, err := os.ReadFile(filepath.Join(folder, files[0].Name()))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
