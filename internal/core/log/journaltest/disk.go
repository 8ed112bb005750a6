package journaltest

import (
	"io"
	"io/fs"

	"hearsay/internal/core/segment"
)

// disk is an in-memory segment.Disk. It never loses data that it has accepted, even without a sync.
type disk struct {
	files map[string][]byte
	err   error // if not nil, all writes and syncs fail with this error
}

func newDisk() *disk { return &disk{files: map[string][]byte{}} }

// EmptyDisk returns a disk in memory that has no files.
func EmptyDisk() segment.Disk { return newDisk() }

func (d *disk) List() (files []segment.File, _ error) {
	for name, data := range d.files {
		files = append(files, segment.File{Name: name, Size: int64(len(data))})
	}
	return files, nil
}

func (d *disk) ReadAt(name string, p []byte, offset int64) (int, error) {
	data, ok := d.files[name]
	if !ok {
		return 0, fs.ErrNotExist
	}
	n := copy(p, data[min(offset, int64(len(data))):])
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

func (d *disk) Create(name string) error { return d.Mark("", name) }

func (d *disk) Append(name string, p []byte) error {
	if d.err == nil {
		d.files[name] = append(d.files[name], p...)
	}
	return d.err
}

func (d *disk) Sync(string) error { return d.err }

func (d *disk) Mark(former, name string) error {
	if d.err == nil {
		delete(d.files, former)
		d.files[name] = nil
	}
	return d.err
}

func (d *disk) Remove(name string) error {
	delete(d.files, name)
	return nil
}
