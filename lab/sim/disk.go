package sim

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"math/rand/v2"
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
	files "hearsay/internal/core/log/segment"
	"hearsay/internal/core/wire"
)

// disk is a host's data folder. A power cut keeps what was synced, and a random part of the rest.
type disk struct {
	rng     *rand.Rand
	files   []*file // in the order in which they were created
	removed []*file // since the folder was last synced; a power cut may bring them back
	created string  // the file that was created last
	ordered bool    // its file system never keeps later bytes without the earlier ones
	stalled bool    // it takes nothing, and reports no error
	limited bool    // only room is left
	room    int     // in bytes
	written digest  // of all bytes that were appended
	values  *disk   // the folder of values within it; nil until a peer has opened that
	indexes *disk   // likewise

	listed map[wire.Origin][]uint64 // what messages returns; nil after a change

	stepping bool // the saver is in a step
	appends  int  // in that step

	outage      outage
	unstalledAt time.Duration // 0 if it never was

	damaged   bool // synced bytes were changed or deleted
	scrambled bool // a power cut has kept later bytes and lost earlier ones, which looks like damage
	failed    bool // a write has failed
}

// file is one file of a disk.
type file struct {
	name   string
	bytes  []byte
	synced int      // so many of them
	named  bool     // its name is synced
	former []string // its names since the folder was last synced; a power cut may bring one back
	marker bool
}

// sector is what a disk writes as a whole.
const sector = 512

var errDiskFull = errors.New("no space left on device")

func (d *disk) find(name string) *file {
	if i := slices.IndexFunc(d.files, func(f *file) bool { return f.name == name }); i >= 0 {
		return d.files[i]
	}
	return nil
}

func (d *disk) List() (list []journal.File, _ error) {
	for _, f := range d.files {
		list = append(list, journal.File{Name: f.name, Size: int64(len(f.bytes))})
	}
	return list, nil
}

func (d *disk) ReadAt(name string, p []byte, offset int64) (int, error) {
	f := d.find(name)
	if f == nil {
		return 0, fs.ErrNotExist
	}
	n := copy(p, f.bytes[min(offset, int64(len(f.bytes))):])
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

func (d *disk) Create(name string) error {
	d.listed = nil
	if d.find(name) != nil {
		return fs.ErrExist
	}
	d.files = append(d.files, &file{name: name})
	d.created = name
	return nil
}

// Append writes as much as there is room for. What goes to a file that was deleted is lost without an error.
func (d *disk) Append(name string, p []byte) (err error) {
	d.listed = nil
	d.countAppend()
	if d.limited && len(p) > d.room {
		p = p[:d.room]
		d.failed = true
		err = errDiskFull
	}
	if f := d.find(name); f != nil {
		f.bytes = append(f.bytes, p...)
		d.room -= len(p)
		d.written.addBytes(p)
	}
	return err
}

func (d *disk) Sync(name string) error {
	if f := d.find(name); f != nil {
		f.synced = len(f.bytes)
		if f.named && name == d.created {
			return nil
		}
	} else if name == d.created { // a real folder notices that too
		d.failed = true
		return fs.ErrNotExist
	}
	for _, f := range d.files {
		f.named = true
		f.former = nil
	}
	d.removed = nil
	return nil
}

func (d *disk) Mark(former, name string) error {
	f := d.find(former)
	if f == nil {
		d.files = append(d.files, &file{name: name, marker: true})
		return nil
	}
	f.former = append(f.former, former)
	f.name = name
	return nil
}

func (d *disk) Remove(name string) error {
	d.listed = nil
	f := d.find(name)
	if f == nil {
		return fs.ErrNotExist
	}
	d.files = slices.DeleteFunc(d.files, func(x *file) bool { return x == f })
	d.removed = append(d.removed, f)
	d.room += len(f.bytes)
	return nil
}

// hasSynced reports whether a text would survive any power cut.
func (d *disk) hasSynced(text []byte) bool {
	return slices.ContainsFunc(d.files, func(f *file) bool { return f.named && bytes.Contains(f.bytes[:f.synced], text) })
}

// messages lists the intact records by their origins and numbers, whatever the indexes say. The result is read only.
func (d *disk) messages() map[wire.Origin][]uint64 {
	if d.listed == nil {
		d.listed = map[wire.Origin][]uint64{}
		_, _ = files.ReadFolder(d, func(_ string, r *journal.Record) { // the saver has opened it
			d.listed[r.Origin] = append(d.listed[r.Origin], r.Seq)
		})
	}
	return d.listed
}

// synced is a disk with only what would survive any power cut.
func (d *disk) synced() *disk {
	sure := &disk{}
	for _, f := range d.files {
		if f.named {
			sure.files = append(sure.files, &file{name: f.name, bytes: f.bytes[:f.synced]})
		}
	}
	return sure
}

// cutPower decides what is left.
func (d *disk) cutPower() {
	d.listed = nil
	if d.values != nil {
		d.values.cutPower()
	}
	if d.indexes != nil {
		d.indexes.cutPower()
	}
	for _, f := range d.removed {
		if d.rng.IntN(2) == 0 && d.find(f.name) == nil {
			d.files = append(d.files, f)
		}
	}
	d.removed = nil
	d.files = slices.DeleteFunc(d.files, func(f *file) bool { return !f.named && d.rng.IntN(2) == 0 })
	for _, f := range d.files {
		d.tear(f)
		f.synced = len(f.bytes)
		f.named = true
		if len(f.former) > 0 && d.rng.IntN(2) == 0 {
			f.name = f.former[d.rng.IntN(len(f.former))]
		}
		f.former = nil
	}
}

// tear keeps a part of what was not synced: all, nothing, the beginning, that with zeros for the rest, or some sectors.
func (d *disk) tear(f *file) {
	unsynced := len(f.bytes) - f.synced
	if unsynced == 0 {
		return
	}
	kept := f.synced + d.rng.IntN(unsynced+1)
	switch way := d.rng.IntN(8); {
	case way == 0:
	case way <= 2:
		f.bytes = f.bytes[:f.synced]
	case way <= 4 || d.ordered:
		f.bytes = f.bytes[:kept]
	case way == 5:
		clear(f.bytes[max(kept/sector*sector, f.synced):])
		d.scrambled = d.scrambled || kept/sector*sector > f.synced // it may end within the last record
	default:
		for at := f.synced; at < len(f.bytes); at = (at/sector + 1) * sector {
			if d.rng.IntN(2) == 0 {
				clear(f.bytes[at:min((at/sector+1)*sector, len(f.bytes))])
				d.scrambled = true
			}
		}
	}
}

// flip changes one bit of all that are stored.
func (d *disk) flip() {
	d.listed = nil
	if d.indexes != nil {
		d.indexes.flip()
	}
	if d.values != nil && len(d.values.files) > 0 {
		d.values.flip()
		d.damaged = true
	}
	total := 0
	for _, f := range d.files {
		total += len(f.bytes)
	}
	if total == 0 {
		return
	}
	d.damaged = true
	at := d.rng.IntN(total)
	for _, f := range d.files {
		if at < len(f.bytes) {
			f.bytes[at] ^= 1 << d.rng.IntN(8)
			return
		}
		at -= len(f.bytes)
	}
}

// erase deletes one segment.
func (d *disk) erase() {
	d.listed = nil
	segments := slices.DeleteFunc(slices.Clone(d.files), func(f *file) bool { return f.marker })
	if len(segments) > 0 {
		victim := segments[d.rng.IntN(len(segments))]
		d.files = slices.DeleteFunc(d.files, func(f *file) bool { return f == victim })
		d.damaged = true
	}
}
