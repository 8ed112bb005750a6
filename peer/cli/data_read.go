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

	"hearsay/peer/internal/disk"
	"hearsay/peer/journal"
	"hearsay/peer/wire"
)

// dataCmd looks into a data folder, without starting a peer.
type dataCmd struct {
	Check dataCheckCmd `cmd:"" help:"Count the intact and the damaged in a data folder. Exits with 1 if there is damage."`
	Dump  dataDumpCmd  `cmd:"" help:"Print the messages in a data folder, the oldest first."`
}

// dataFolder is the argument of both.
type dataFolder struct {
	Dir string `arg:"" optional:"" env:"PEER_DATA" placeholder:"DIR" help:"The folder that a peer has as --data."`
}

// folderContent is what a data folder holds.
type folderContent struct {
	journal.Contents
	messages []savedMessage // each once; by publisher and number
}

type savedMessage struct {
	journal.Record
	order time.Time // Published, but never before that of an earlier message of its publisher
}

// read reads the folder. The messages have bodies only if those are wanted.
func (f *dataFolder) read(bodies bool) (*folderContent, error) {
	if f.Dir == "" {
		return nil, usageError{errors.New("name the data folder, or set PEER_DATA")}
	}
	var c folderContent
	var err error
	c.Contents, err = journal.ReadFolder(disk.Read(f.Dir), func(_ string, r *journal.Record) {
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
	if errors.Is(err, fs.ErrPermission) {
		return nil, usageError{fmt.Errorf("%w; run this as the peer's user", err)}
	}
	if err != nil {
		return nil, usageError{err}
	}
	if _, err := os.Stat(filepath.Join(f.Dir, disk.LockName)); err != nil && len(c.Segments)+c.MissingAtEnd == 0 {
		return nil, usageError{fmt.Errorf("no peer has used %s; name the folder that the peer has as --data", f.Dir)}
	}
	// A running peer may have deleted the oldest meanwhile.
	c.Segments = slices.DeleteFunc(c.Segments, func(s journal.Segment) bool { return errors.Is(s.Err, fs.ErrNotExist) })
	c.sortMessages()
	return &c, nil
}

func (c *folderContent) sortMessages() {
	// Of two records of one message, that with the key stays.
	slices.SortFunc(c.messages, func(a, b savedMessage) int {
		return cmp.Or(cmp.Compare(a.Origin, b.Origin), cmp.Compare(a.Seq, b.Seq), cmp.Compare(b.Key, a.Key))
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

// damage says what is wrong with the folder; nil if nothing is. A torn tail is what a power cut leaves, and no damage.
func (c *folderContent) damage() error {
	damaged, missing := c.Damage()
	if damaged == 0 && missing == 0 {
		return nil
	}
	return fmt.Errorf("the folder is damaged (bytes that cannot be read: %d, segments missing: %d); a peer starts from the rest, and its neighbors repair what they have, into new segments; the damaged ones stay until their messages expire", damaged, missing)
}
