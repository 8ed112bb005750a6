package doctor

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"hearsay/internal/core/doctor"
	"hearsay/peer/cli/internal/bookmark"
	"hearsay/peer/cli/internal/hostname"
	"hearsay/peer/node"
)

// checkPaths checks the paths that a peer would write to. It does not create, change or lock any file.
func (c *Cmd) checkPaths(ctx context.Context) (paths []doctor.Path, err error) {
	note := func(flag, path string, check func(string) error) {
		if path == "" {
			return
		}
		p := doctor.Path{Flag: flag, Path: path}
		err := check(path)
		if c.closedToUser(path, err) {
			return
		}
		if err != nil {
			p.Err = err.Error()
		}
		p.Full = flag != "socket" && isFull(nearest(path)) // a socket needs no disk space
		p.NoInodes = lacksInodes(nearest(path))
		paths = append(paths, p)
	}
	if c.Socket != "none" {
		if _, _, err := c.Access(); err != nil {
			return nil, err
		}
		note("socket", c.Socket, checkSocketPath)
	}
	if err := c.NameData(ctx, hostname.Find); err != nil {
		return nil, err
	}
	note("data", c.Data, checkDataPath)
	note("resume", c.Resume, checkResumePath)
	return paths, nil
}

// withDiskFailure adds the running peer's report of a failing disk. A frozen file system looks
// writable to anyone who does not write.
func withDiskFailure(paths []doctor.Path, warnings []node.Warning) []doctor.Path {
	looksFine := func(p doctor.Path) bool { return p == doctor.Path{Flag: "data", Path: p.Path} }
	for _, w := range warnings {
		if w.Cause == "disk-failing" {
			return append(slices.DeleteFunc(paths, looksFine), doctor.Path{Failure: w.Text, Remedy: w.Remedy})
		}
	}
	return paths
}

func checkSocketPath(path string) error {
	if info, err := os.Lstat(path); err == nil && info.Mode().Type() != fs.ModeSocket {
		return errors.New("it exists and is not a socket")
	}
	return checkFolder(filepath.Dir(path))
}

// checkDataPath checks the data folder or, if that does not exist, the folder in which a peer would create it.
func checkDataPath(path string) error { return checkFolder(nearest(path)) }

// nearest returns path if it exists, and otherwise its closest existing parent folder.
func nearest(path string) string {
	for {
		_, err := os.Lstat(path)
		if !errors.Is(err, fs.ErrNotExist) || filepath.Dir(path) == path {
			return path
		}
		path = filepath.Dir(path)
	}
}

func checkResumePath(path string) error {
	if real, err := filepath.EvalSymlinks(path); err == nil {
		path = real
	}
	if _, err := bookmark.ReadFile(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return checkFolder(filepath.Dir(path))
}

// checkFolder returns an error if this user cannot create a file in the folder.
func checkFolder(path string) error {
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("the folder %s does not exist", path)
	case err != nil:
		return err
	case !info.IsDir():
		return fmt.Errorf("%s is not a folder", path)
	}
	if err := mayWriteIn(path); err != nil {
		return fmt.Errorf("nothing can be created in %s: %w", path, err)
	}
	return nil
}
