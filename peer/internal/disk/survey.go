package disk

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"hearsay/peer/internal/doctor"
	"hearsay/peer/internal/filelock"
)

// Survey looks at a data folder, or at the place where it would be made. It makes and changes nothing.
func Survey(path string) doctor.Folder {
	f := doctor.Folder{Path: path, User: os.Geteuid(), Owner: os.Geteuid()}
	path, err := filepath.Abs(path)
	if err != nil {
		return f // Open reports it
	}
	existing := path
	for ; isMissing(existing) && filepath.Dir(existing) != existing; existing = filepath.Dir(existing) {
		if existing != path {
			f.MissingParent = existing
		}
	}
	if real, err := filepath.EvalSymlinks(existing); err == nil {
		f.Medium = mediumOf(real)
		f.Unmounted = unmountedAbove(real)
	}
	if existing == path {
		surveyOwners(&f, path)
	}
	return f
}

func isMissing(path string) bool {
	_, err := os.Lstat(path)
	return errors.Is(err, fs.ErrNotExist)
}

// IsDataFolder reports whether a peer has used a folder. One that cannot be looked into may be such a one.
func IsDataFolder(path string) bool {
	_, err := os.Lstat(filepath.Join(path, LockName))
	return err == nil || errors.Is(err, fs.ErrPermission) || len(segmentsIn(path)) > 0
}

// segmentsIn lists the segments of a folder, of any format.
func segmentsIn(path string) []fs.DirEntry {
	entries, _ := os.ReadDir(path) // what cannot be listed shows none
	return slices.DeleteFunc(entries, func(e fs.DirEntry) bool { return !strings.HasSuffix(e.Name(), ".seg") })
}

// Siblings returns the data folders that a pattern gives with other names in place of mark, and that no running peer uses. It
// returns none if the folder of this name has messages itself.
func Siblings(pattern, mark, name string) (paths []string) {
	if len(segmentsIn(strings.ReplaceAll(pattern, mark, name))) > 0 {
		return nil
	}
	before, after, _ := strings.Cut(filepath.ToSlash(pattern), mark)
	parent, prefix := filepath.Split(before)
	suffix, _, _ := strings.Cut(after, "/")
	entries, _ := os.ReadDir(filepath.Clean(parent)) // what cannot be listed shows none
	for _, entry := range entries {
		other := strings.TrimSuffix(strings.TrimPrefix(entry.Name(), prefix), suffix)
		path := strings.ReplaceAll(pattern, mark, other)
		if prefix+other+suffix == entry.Name() && len(segmentsIn(path)) > 0 && !filelock.Held(filepath.Join(path, LockName)) {
			paths = append(paths, path)
		}
	}
	return paths
}
