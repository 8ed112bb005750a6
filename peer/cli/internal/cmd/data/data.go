// Package data implements the commands data check and data dump, which read a data folder without
// starting a peer.
package data

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"hearsay/internal/core/segment"
	"hearsay/peer/cli/internal/exit"
	"hearsay/peer/cli/internal/settings"
	"hearsay/peer/internal/shell/disk"
)

// Cmd inspects a data folder without starting a peer.
type Cmd struct {
	Check dataCheckCmd `cmd:"" help:"Count the intact and the damaged records in a data folder. Exits with 1 if there is damage."`
	Dump  dataDumpCmd  `cmd:"" help:"Print the messages and values in a data folder, the oldest first."`
}

// dataFolder is the folder argument of `data check` and `data dump`.
type dataFolder struct {
	Dir string `arg:"" optional:"" env:"PEER_DATA" placeholder:"DIR" help:"The data folder, as given to the peer with --data."`
}

// nameTheFolder is the remedy for an argument that is no data folder.
const nameTheFolder = "name the folder that the peer has as --data"

// folderContent is what a data folder holds.
type folderContent struct {
	*segment.Survey
	values valueContent
}

// read scans the data folder's message log and value files. If indexes is not nil, read relies on
// the index files there instead of scanning every segment.
func (f *dataFolder) read(indexes segment.Disk) (*folderContent, error) {
	if f.Dir == "" {
		return nil, exit.UsageError{Err: errors.New("name the data folder, or set PEER_DATA")}
	}
	switch info, err := os.Stat(f.Dir); {
	case errors.Is(err, fs.ErrNotExist) && settings.NoData(f.Dir):
		return nil, exit.UsageError{Err: errors.New(`"none" means that the peer saves nothing, so there is no data folder to read; name one`)}
	case errors.Is(err, fs.ErrNotExist):
		return nil, exit.UsageError{Err: fmt.Errorf("the folder %q does not exist; %s", f.Dir, nameTheFolder)}
	case err == nil && !info.IsDir():
		return nil, exit.UsageError{Err: fmt.Errorf("%q is not a folder; %s", f.Dir, nameTheFolder)}
	}
	var c folderContent
	var err error
	c.Survey, err = segment.OpenSurvey(disk.Read(f.Dir), indexes)
	if err == nil {
		err = c.values.read(f.Dir)
	}
	if errors.Is(err, fs.ErrPermission) {
		return nil, exit.UsageError{Err: fmt.Errorf("%w; run this as the peer's user", err)}
	}
	if err != nil {
		return nil, exit.UsageError{Err: err}
	}
	if _, err := os.Stat(filepath.Join(f.Dir, disk.LockName)); err != nil && len(c.Segments)+c.MissingAtEnd+len(c.values.Segments) == 0 {
		return nil, exit.UsageError{Err: fmt.Errorf("no peer has used the folder %q; %s", f.Dir, nameTheFolder)}
	}
	return &c, nil
}

// end must be called after the last read. It drops the segments that a running peer has deleted in the meantime.
func (c *folderContent) end() {
	c.Segments = slices.DeleteFunc(c.Segments, func(s segment.Segment) bool { return errors.Is(s.Err, fs.ErrNotExist) })
}

// damage returns an error if the folder is damaged. A partly written last record is normal after a power cut, and is not
// damage.
func (c *folderContent) damage() error {
	damaged, missing := c.Damage()
	if damaged == 0 && missing == 0 {
		return c.values.damage()
	}
	err := fmt.Errorf("the folder is damaged (bytes that cannot be read: %d, segments missing: %d); a peer starts from the rest, and its neighbors repair what they have, into new segments; the damaged ones stay until their messages expire", damaged, missing)
	return errors.Join(err, c.values.damage())
}
