package disk

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"hearsay/internal/core/doctor"
	"hearsay/peer/internal/sys/filelock"
)

// Survey inspects a data folder, or the place where the folder would be created. It creates and changes nothing.
func Survey(path string) doctor.Folder {
	f := doctor.Folder{Path: path, User: os.Geteuid(), Owner: os.Geteuid()}
	path, err := filepath.Abs(path)
	if err != nil {
		return f // Open will report this error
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

// IsDataFolder reports whether a peer has used the folder at path. It also returns true if the user has no permission to look
// inside.
func IsDataFolder(path string) bool {
	_, err := os.Lstat(filepath.Join(path, LockName))
	return err == nil || errors.Is(err, fs.ErrPermission) || len(segmentsIn(path)) > 0
}

// segmentsIn lists the segment files in a folder, of any format version.
func segmentsIn(path string) []fs.DirEntry {
	entries, _ := os.ReadDir(path) // treat an unreadable folder as empty
	return slices.DeleteFunc(entries, func(e fs.DirEntry) bool { return !strings.HasSuffix(e.Name(), ".seg") })
}

// Siblings finds data folders that this peer may have used under another name. pattern is a path in
// which the placeholder mark stands for the peer's name, such as /data/{name}. Siblings returns the
// matching folders that have segments and that no running peer uses. It returns nil if the folder
// for name itself has segments.
func Siblings(pattern, mark, name string) (paths []string) {
	if len(segmentsIn(strings.ReplaceAll(pattern, mark, name))) > 0 {
		return nil
	}
	before, after, _ := strings.Cut(filepath.ToSlash(pattern), mark)
	parent, prefix := filepath.Split(before)
	suffix, _, _ := strings.Cut(after, "/")
	entries, _ := os.ReadDir(filepath.Clean(parent)) // treat an unreadable folder as empty
	for _, entry := range entries {
		other := strings.TrimSuffix(strings.TrimPrefix(entry.Name(), prefix), suffix)
		path := strings.ReplaceAll(pattern, mark, other)
		if prefix+other+suffix == entry.Name() && len(segmentsIn(path)) > 0 && !filelock.Held(filepath.Join(path, LockName)) {
			paths = append(paths, path)
		}
	}
	return paths
}
