package lesson

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/internal/nightly"
	"hearsay/internal/testkit"
	"hearsay/lab/internal/engine"
	"hearsay/lab/internal/fleet/simfleet"
	"hearsay/lab/internal/kit/framelog"
	"hearsay/lab/internal/scenario"
	"hearsay/lab/internal/watch"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// Neither the tap on the frames nor the page's watch may change a byte of what the peers send.
func TestALessonIsTheRunOfItsSeed(t *testing.T) {
	testkit.Slow(t)
	all, err := NewLibrary("").loaders()
	must(t, err)
	for name, load := range all {
		if !nightly.On() && name != "partition" && name != "blackout" && name != "split-brain" {
			continue
		}
		t.Run(name, func(t *testing.T) {
			sc, err := load()
			must(t, err)
			l, err := record(t.Context(), name, sc, 7)
			must(t, err)
			e, err := engine.New(t.Context(), sc.Engine(simfleet.Engine, 7))
			must(t, err)
			defer e.Close()
			result, err := scenario.Run(t.Context(), sc, e, scenario.Config{Seed: 7})
			must(t, err)
			if digest := e.Fleet.(*simfleet.Fleet).World().Digest(); digest != l.digest || l.Passed != result.Verdict.OK {
				t.Errorf("the lesson has the digest %x and passes: %v; the run %x and %v", l.digest, l.Passed, digest, result.Verdict.OK)
			}
		})
	}
}

func TestTheSplitBrainIsRecordedFrameByFrame(t *testing.T) {
	l, err := NewLibrary("").Open(t.Context(), "split-brain", 1)
	must(t, err)
	var states []string
	for _, raw := range l.Watch.Replay(time.UnixMilli(int64(l.Began)), time.Minute).Batches {
		var b watch.Batch
		must(t, json.Unmarshal(raw, &b))
		if b.Tables == nil || len(b.Tables.Topics) == 0 {
			continue
		}
		var values []string
		for _, v := range b.Tables.Topics[0].Versions {
			values = append(values, v.Text+strings.Repeat("•", len(v.Peers)))
		}
		states = append(states, strings.Join(values, " "))
	}
	// Each peer changes at an instant of its own.
	for _, want := range []string{"0.99•", "0.99••••••", "1.09••• 1.19•••", "1.09•• 1.19••••", "1.09• 1.19•••••", "1.19••••••"} {
		i := slices.Index(states, want)
		if i < 0 {
			t.Fatalf("no state %s among %q", want, states)
		}
		states = states[i:]
	}
	verbs := map[string]bool{}
	for _, p := range l.Frames.Window(l.Ended, 10_000, 12, framelog.Filter{}).Packets {
		for _, f := range p.Frames {
			verbs[f.Verb] = true
		}
	}
	for _, verb := range strings.Fields("HEARSAY HELLO MSG IHAVE GRAFT PRUNE") {
		if !verbs[verb] {
			t.Errorf("no %s among %v", verb, verbs)
		}
	}
}

func TestARoundOfValuesIsSeen(t *testing.T) {
	l, err := NewLibrary("").Open(t.Context(), "round-of-values", 1)
	must(t, err)
	healed := l.State.Faults[len(l.State.Faults)-1].At
	var verbs []string
	for _, p := range l.Frames.Window(l.Ended, 10_000, 12, framelog.Filter{}).Packets {
		for _, f := range p.Frames {
			if p.Sent >= healed {
				verbs = append(verbs, f.Verb)
			}
		}
	}
	for _, want := range strings.Fields("table SUMS VALUE SYNCED") {
		i := slices.Index(verbs, want)
		if i < 0 {
			t.Fatalf("no %s in its turn", want)
		}
		verbs = verbs[i:]
	}
	// No message has brought these values: the lab knows them from the tables.
	for _, row := range l.State.Grid.Rows[:2] {
		if row.Held != "hhhhhh" || l.State.Tables.Topics[0].State != "same" || !l.Passed {
			t.Errorf("%+v, %+v, passed: %v", row, l.State.Tables, l.Passed)
		}
	}
}

func TestAFolderAddsLessons(t *testing.T) {
	folder := t.TempDir()
	write := func(name, text string) { must(t, os.WriteFile(filepath.Join(folder, name), []byte(text), 0o600)) }
	const steps = "\nsteps:\n  - wait: meshed\n  - send: {from: 1, text: hello}\nexpect:\n  - lost: 0\n"
	write("mine.yaml", "name: First\npeers: 2"+steps)
	write("tree.yaml", "name: My tree\npeers: 2"+steps) // it hides a lesson of the course, and does not take its place
	write("crowd.yaml", "name: Crowd\npeers: 101"+steps)
	write("wrong.yaml", "name: Wrong\npeers: many"+steps)
	library := NewLibrary(folder)
	list, err := library.List()
	must(t, err)
	if !slices.Contains(list, Entry{Scenario: "mine", Title: "First"}) || !slices.Contains(list, Entry{Scenario: "tree", Title: "My tree"}) {
		t.Errorf("the list is %v", list)
	}
	first, err := library.Open(t.Context(), "mine", 1)
	must(t, err)
	if again, err := library.Open(t.Context(), "mine", 1); err != nil || again != first {
		t.Errorf("it was recorded twice: %v", err)
	}
	write("mine.yaml", "name: Second\npeers: 2"+steps)
	for seed := range uint64(maxKept + 2) {
		if l, err := library.Open(t.Context(), "mine", seed); err != nil || l.Title != "Second" || len(library.kept) > maxKept {
			t.Fatalf("after an edit: %+v, %v; %d are kept", l, err, len(library.kept))
		}
	}
	for name, want := range map[string]string{"crowd": "at most 100", "wrong": "wrong.yaml:2"} {
		if _, err := library.Open(t.Context(), name, 1); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", name, err, want)
		}
	}
	if _, err := library.Open(t.Context(), "../"+filepath.Base(folder)+"/mine", 1); !errors.Is(err, ErrUnknown) {
		t.Errorf("a path as a name: %v", err)
	}
}
