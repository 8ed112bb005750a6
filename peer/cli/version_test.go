package cli

import (
	"testing"

	libraryrelease "hearsay/peer/internal/release"
)

func TestTheLibraryKnowsItsRelease(t *testing.T) {
	if libraryrelease.Number != release {
		t.Errorf("peer/internal/release has %s, and version.go %s", libraryrelease.Number, release)
	}
}
