package data

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"hearsay/internal/core/kv/valuefile"
	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/segment"
	"hearsay/internal/core/wire"
	"hearsay/peer/internal/shell/disk"
)

// valueContent is the content of a data folder's value files, which store the kept (retained)
// values apart from the message log.
type valueContent struct {
	segment.Contents
	winners map[string]filedValue // the newest update of each topic
}

// filedValue is a record in the value files: a message that set or deleted a topic's kept value.
type filedValue struct {
	segment.Record
	stamp   values.Stamp
	deleted bool
}

// valueReport is the part of a folderReport that describes the value files.
type valueReport struct {
	Count        int             `json:"count"`
	Deletions    int             `json:"deletions"`
	Segments     []segmentReport `json:"segments"`
	MissingAtEnd int             `json:"missing_at_end"`
}

// read reads the value files. Call it after reading the message log. A running peer deletes a value
// from the log only after it has written it to these files, so in this order no value is missed.
func (c *valueContent) read(dir string) (err error) {
	c.winners = map[string]filedValue{}
	c.Contents, err = segment.ReadFolder(disk.Read(dir).Sub(valuefile.Folder), c.offer)
	if err != nil {
		return fmt.Errorf("%s: %w", filepath.Join(dir, valuefile.Folder), err)
	}
	// Ignore the files that a running peer has deleted since they were listed. It does that when it
	// rewrites its values into new files.
	c.Segments = slices.DeleteFunc(c.Segments, func(s segment.Segment) bool { return errors.Is(s.Err, fs.ErrNotExist) })
	return nil
}

func (c *valueContent) offer(_ string, r *segment.Record) {
	if r.Note {
		return
	}
	size := wire.NewSealer(r.Origin).HeadLen(r.Body, r.Seq)
	head, ok := wire.ParseHead(r.Body[:size])
	// Skip records that are not values. Also skip the mesh's internal list of machines
	// (RosterTopics): if a dump with that list were imported, removed machines would reappear. Bundles
	// are of no use in a dump either, because imported messages get new publishers.
	internal := values.IsRosterTopic(head.Topic) || strings.HasPrefix(head.Topic, values.BundleTopics)
	if !ok || head.Version == 0 || internal {
		return
	}
	v := filedValue{Record: *r, stamp: values.StampOf(&head, r.Origin, r.Seq), deleted: size == len(r.Body)}
	v.stamp.Expired = v.deleted && head.TTL > 0
	if best, known := c.winners[head.Topic]; known && !v.stamp.Beats(best.stamp) {
		return
	}
	v.Body = bytes.Clone(r.Body)
	c.winners[head.Topic] = v
}

// messages yields the messages that were published between since and until, in Unix nanoseconds. It
// also yields the kept values of that period that exist only in the value files, because the log
// has already dropped them.
func (c *folderContent) messages(since, until int64) iter.Seq[*segment.Record] {
	stocks := c.Stocks()
	var unlogged []*segment.Record
	for _, v := range c.values.winners {
		if at := v.Published.UnixNano(); since <= at && at <= until && !stocks[v.Origin].Has(v.Seq) {
			unlogged = append(unlogged, &v.Record)
		}
	}
	slices.SortFunc(unlogged, func(a, b *segment.Record) int {
		return cmp.Or(a.Published.Compare(b.Published), cmp.Compare(a.Origin, b.Origin), cmp.Compare(a.Seq, b.Seq))
	})
	return func(yield func(*segment.Record) bool) {
		for r := range c.Messages(since, until) {
			for ; len(unlogged) > 0 && !unlogged[0].Published.After(r.Published); unlogged = unlogged[1:] {
				if !yield(unlogged[0]) {
					return
				}
			}
			if !yield(r) {
				return
			}
		}
		slices.Values(unlogged)(yield)
	}
}

func (c *valueContent) report() valueReport {
	r := valueReport{Segments: []segmentReport{}, MissingAtEnd: c.MissingAtEnd}
	for _, v := range c.winners {
		if v.deleted {
			r.Deletions++
		} else {
			r.Count++
		}
	}
	for i := range c.Segments {
		s := reportSegment(&c.Segments[i])
		s.Name = path.Join(valuefile.Folder, s.Name)
		r.Segments = append(r.Segments, s)
	}
	return r
}

// writeSummary prints the totals of the value files. It prints nothing if the folder has none.
func (r *valueReport) writeSummary(out *bytes.Buffer) {
	if r.MissingAtEnd > 0 {
		fmt.Fprintf(out, "files of values missing at the end: %d\n", r.MissingAtEnd)
	}
	if len(r.Segments) > 0 {
		fmt.Fprintf(out, "values in their own files: %d, deletions: %d\n", r.Count, r.Deletions)
	}
}

// damage returns an error if the value files are damaged.
func (c *valueContent) damage() error {
	damaged, missing := c.Damage()
	if damaged == 0 && missing == 0 {
		return nil
	}
	return fmt.Errorf("the files of values are damaged (bytes that cannot be read: %d, files missing: %d); a peer starts from the rest, and replaces them when it has its neighbors' values", damaged, missing)
}
