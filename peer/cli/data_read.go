package cli

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"hearsay/internal/segment"
	"hearsay/peer/internal/disk"
	"hearsay/peer/wire"
)

// dataCmd looks into a data folder, without starting a peer.
type dataCmd struct {
	Check dataCheckCmd `cmd:"" help:"Count the intact and the damaged in a data folder. Exits with 1 if there is damage."`
	Dump  dataDumpCmd  `cmd:"" help:"Print the messages and values in a data folder, the oldest first."`
}

// dataFolder is the argument of both.
type dataFolder struct {
	Dir string `arg:"" optional:"" env:"PEER_DATA" placeholder:"DIR" help:"The folder that a peer has as --data."`
}

// folderContent is what a data folder holds.
type folderContent struct {
	segment.Contents
	messages []savedMessage // each once; by publisher and number
	values   valueContent
}

type savedMessage struct {
	segment.Record
	order time.Time // Published, but never before that of an earlier message of its publisher
}

// read reads the folder. The messages have bodies only if those are wanted.
func (f *dataFolder) read(bodies bool) (*folderContent, error) {
	if f.Dir == "" {
		return nil, usageError{errors.New("name the data folder, or set PEER_DATA")}
	}
	var c folderContent
	var err error
	c.Contents, err = segment.ReadFolder(disk.Read(f.Dir), func(_ string, r *segment.Record) {
		if r.Note {
			return
		}
		m := savedMessage{Record: *r}
		m.Body = nil
		if bodies {
			m.Body = bytes.Clone(r.Body)
		}
		c.messages = append(c.messages, m)
	})
	if err == nil {
		err = c.values.read(f.Dir)
	}
	if errors.Is(err, fs.ErrPermission) {
		return nil, usageError{fmt.Errorf("%w; run this as the peer's user", err)}
	}
	if err != nil {
		return nil, usageError{err}
	}
	if _, err := os.Stat(filepath.Join(f.Dir, disk.LockName)); err != nil && len(c.Segments)+c.MissingAtEnd+len(c.values.Segments) == 0 {
		return nil, usageError{fmt.Errorf("no peer has used %s; name the folder that the peer has as --data", f.Dir)}
	}
	// A running peer may have deleted the oldest meanwhile.
	c.Segments = slices.DeleteFunc(c.Segments, func(s segment.Segment) bool { return errors.Is(s.Err, fs.ErrNotExist) })
	c.sortMessages()
	return &c, nil
}

func (c *folderContent) sortMessages() {
	// Of two records of one message, that with the key stays.
	slices.SortFunc(c.messages, func(a, b savedMessage) int {
		return cmp.Or(compareIDs(a, b), cmp.Compare(b.Key, a.Key))
	})
	c.messages = slices.CompactFunc(c.messages, func(a, b savedMessage) bool { return a.Origin == b.Origin && a.Seq == b.Seq })
	var origin wire.Origin
	var latest time.Time
	for i := range c.messages {
		m := &c.messages[i]
		if m.Origin != origin || m.Published.After(latest) {
			latest = m.Published
		}
		origin = m.Origin
		m.order = latest
	}
}

func compareIDs(a, b savedMessage) int {
	return cmp.Or(cmp.Compare(a.Origin, b.Origin), cmp.Compare(a.Seq, b.Seq))
}

// damage says what is wrong with the folder; nil if nothing is. A torn tail is what a power cut leaves, and no damage.
func (c *folderContent) damage() error {
	damaged, missing := c.Damage()
	if damaged == 0 && missing == 0 {
		return c.values.damage()
	}
	err := fmt.Errorf("the folder is damaged (bytes that cannot be read: %d, segments missing: %d); a peer starts from the rest, and its neighbors repair what they have, into new segments; the damaged ones stay until their messages expire", damaged, missing)
	return errors.Join(err, c.values.damage())
}
