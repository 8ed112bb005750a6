package local

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"hearsay/internal/role"
)

// dataPrefix is the prefix of the name of a fleet's temporary folder. The lab's process ID follows it.
const dataPrefix = "hearsay-lab-data-"

// Saves reports whether each peer has a data folder: see fleet.Saves.
func (f *Fleet) Saves() bool { return f.data != "" }

// makeData creates the parent folder of the peers' data folders. It also removes the folders that killed labs left behind.
func makeData() (string, error) {
	old, _ := filepath.Glob(filepath.Join(os.TempDir(), dataPrefix+"*")) // the pattern is valid
	for _, path := range old {
		pid, _, _ := strings.Cut(strings.TrimPrefix(filepath.Base(path), dataPrefix), "-")
		if role.Gone(pid) {
			_ = os.RemoveAll(path) // this fails if the folder belongs to another user
		}
	}
	dir, err := os.MkdirTemp("", fmt.Sprintf("%s%d-", dataPrefix, os.Getpid()))
	if err != nil {
		return "", fmt.Errorf("make a folder for the peers' data (TMPDIR says where): %w", err)
	}
	return dir, nil
}

// dataFlags are the flags that give a peer its folder.
func (f *Fleet) dataFlags(name string) []string {
	if f.data == "" {
		return nil
	}
	return []string{"--data=" + filepath.Join(f.data, name)}
}
