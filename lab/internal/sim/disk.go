package sim

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"math/rand/v2"
	"slices"

	files "hearsay/internal/core/segment"
	"hearsay/internal/core/wire"
)

// disk is a host's data folder. A power cut keeps what was synced, and a random part of the rest.
type disk struct {
	rng     *rand.Rand
	files   []*file // The files, in order of creation.
	removed []*file // The files deleted since the folder's last sync. A power cut may restore them.
	created string  // The name of the newest file.
	ordered bool    // The file system never keeps later bytes without the earlier ones.
	stalled bool    // The disk accepts no writes, and reports no error.
	limited bool    // The free space is limited to room.
	room    int     // The free space in bytes.
	written digest  // The hash of all appended bytes.
	values  *disk   // The subfolder for values. It is nil until a peer opens it.
	indexes *disk   // The subfolder for indexes. It is nil until a peer opens it.

	listed map[wire.Origin][]uint64 // The cached result of the method messages. Every change to the files resets it to nil.

	stepping bool // The saver is performing a step.
	appends  int  // The number of appends in the current step.

	damaged   bool // Synced bytes were changed or deleted.
	erased    bool // EraseSegment was called.
	scrambled bool // A power cut has kept later bytes and lost earlier ones, which looks like damage.
	failed    bool // A write has failed.
	reordered int  // How often a power cut has left padding in a sector before one with records.
}

type file struct {
	name   string
	bytes  []byte
	synced int      // The number of bytes that are synced.
	named  bool     // The file's directory entry is synced.
	former []string // The file's earlier names since the folder's last sync. A power cut may restore one.
	marker bool
	padded padded
}

// sector is the number of bytes that a disk writes atomically.
const sector = 512

var errDiskFull = errors.New("no space left on device")

func (d *disk) find(name string) *file {
	if i := slices.IndexFunc(d.files, func(f *file) bool { return f.name == name }); i >= 0 {
		return d.files[i]
	}
	return nil
}

func (d *disk) List() (list []files.File, _ error) {
	for _, f := range d.files {
		list = append(list, files.File{Name: f.name, Size: int64(len(f.bytes))})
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

// Append writes as much of p as fits on the disk. Data for a deleted file is lost without an error.
func (d *disk) Append(name string, p []byte) (err error) {
	d.listed = nil
	d.countAppend()
	f := d.find(name)
	if f != nil {
		p = f.overwritePadding(p)
	}
	if d.limited && len(p) > d.room {
		p = p[:d.room]
		d.failed = true
		err = errDiskFull
	}
	if f != nil {
		f.bytes = append(f.bytes, p...)
		d.room -= len(p)
		d.written.addBytes(p)
	}
	return err
}

func (d *disk) Sync(name string) error {
	if f := d.find(name); f != nil {
		f.synced = len(f.bytes) - f.padded.size
		f.padded = padded{size: f.padded.size, syncedEnd: len(f.bytes)}
		if f.named && name == d.created {
			return nil
		}
	} else if name == d.created { // A real folder also detects that its newest file was deleted.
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

// messages lists the sequence numbers of the intact records for each origin. It ignores the indexes. The caller must
// not modify the result.
func (d *disk) messages() map[wire.Origin][]uint64 {
	if d.listed == nil {
		d.listed = map[wire.Origin][]uint64{}
		// The error can be ignored, because the peer has already opened this folder.
		_, _ = files.ReadFolder(d, func(_ string, r *files.Record) {
			d.listed[r.Origin] = append(d.listed[r.Origin], r.Seq)
		})
	}
	return d.listed
}

// synced returns a view of the disk that has only the data which would survive any power cut.
func (d *disk) synced() *disk {
	sure := &disk{}
	for _, f := range d.files {
		if f.named {
			sure.files = append(sure.files, &file{name: f.name, bytes: f.bytes[:f.synced]})
		}
	}
	return sure
}

// cutPower simulates a power cut. It randomly decides which unsynced changes survive.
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
		d.tearPadding(f)
		d.tear(f)
		f.synced = len(f.bytes)
		f.named = true
		if len(f.former) > 0 && d.rng.IntN(2) == 0 {
			f.name = f.former[d.rng.IntN(len(f.former))]
		}
		f.former = nil
	}
}

// tear randomly decides which unsynced bytes of f survive: all, none, a prefix, a prefix followed by zeros, or some
// sectors.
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
	default:
		for at := f.synced; at < len(f.bytes); at = (at/sector + 1) * sector {
			if d.rng.IntN(2) == 0 {
				clear(f.bytes[at:min((at/sector+1)*sector, len(f.bytes))])
				d.scrambled = true
			}
		}
	}
}

// flip inverts one random bit in the folder, and one in each subfolder.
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
