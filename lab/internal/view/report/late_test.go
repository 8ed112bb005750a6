package report

import (
	"path/filepath"
	"testing"

	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/scenario"
)

// Real peers run on while their run is saved.
func TestAnEventAfterTheEndIsNoError(t *testing.T) {
	f, err := Create(filepath.Join(t.TempDir(), "run"), &scenario.Scenario{})
	if err != nil {
		t.Fatal(err)
	}
	if err := f.close(); err != nil {
		t.Fatal(err)
	}
	f.Event(fleet.Event{Kind: fleet.LinkUp, Peer: 1})
	if f.err != nil || len(f.links.all) > 0 {
		t.Errorf("the folder took the event: %d links, error %v", len(f.links.all), f.err)
	}
}
