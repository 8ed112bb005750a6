package disk

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"
)

func TestSyncRetriesTheFolderUntilItSucceeds(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("folders are not synced on Windows")
	}
	// filepath.Join removes "missing/..", but the kernel does not. So the files can be opened, and the folder cannot.
	missing := filepath.Join(t.TempDir(), "missing")
	f := &Folder{path: missing + "/.."}
	defer f.Close()
	if err := f.Create("segment"); err != nil {
		t.Fatal(err)
	}
	for attempt := range 2 {
		if f.Sync("segment") == nil {
			t.Fatalf("attempt %d succeeded, although the folder cannot be synced", attempt+1)
		}
	}
	if err := os.Mkdir(missing, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := f.Sync("segment"); err != nil || !f.listed {
		t.Errorf("Sync returned %v, and listed is %v; want nil and true", err, f.listed)
	}
}
