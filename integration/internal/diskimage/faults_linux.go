package diskimage

import (
	"errors"
	"fmt"
	"os"
	"syscall"
)

// filler is the name of the file that Fill creates to use up the free space.
const filler = "filler"

// Freeze makes every write and sync block until [Disk.Thaw]. A process that is blocked in this way cannot exit, so call Thaw
// before waiting for such a process.
func (d *Disk) Freeze() error { return d.change("fsfreeze", "--freeze") }

// Thaw ends [Disk.Freeze].
func (d *Disk) Thaw() error { return d.change("fsfreeze", "--unfreeze") }

// MakeReadOnly remounts the disk read-only.
func (d *Disk) MakeReadOnly() error { return d.change("mount", "-o", "remount,ro") }

// change runs a program with the mount point as its last argument.
func (d *Disk) change(program string, args ...string) error {
	if err := d.checkMounted(); err != nil {
		return err
	}
	return d.guard.run(program, append(args, d.root)...)
}

// Fill uses up all free blocks. It allocates them without writing, so the image stays sparse.
func (d *Disk) Fill() error {
	if err := d.checkMounted(); err != nil {
		return err
	}
	file, err := os.Create(d.Path(filler))
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }()
	var size int64
	for piece := int64(1 << 30); piece >= blockSize; {
		switch err := syscall.Fallocate(int(file.Fd()), 0, size, piece); {
		case err == nil:
			size += piece
		case errors.Is(err, syscall.ENOSPC):
			piece /= 2
		case !errors.Is(err, syscall.EINTR):
			return fmt.Errorf("fill %s: %w", d.root, err)
		}
	}
	return nil
}

// Free releases the space that [Disk.Fill] used.
func (d *Disk) Free() error { return os.Remove(d.Path(filler)) }

// LosePower simulates a power failure: the disk keeps only the data that has reached the device. End the programs that use the
// disk first.
func (d *Disk) LosePower() error {
	// Use a new file, because the lazy unmount may still be writing to the old one.
	survived := d.image + ".survived"
	if err := d.guard.run("cp", "--sparse=always", d.image, survived); err != nil {
		return err
	}
	if err := d.Close(); err != nil {
		return err
	}
	if err := os.Rename(survived, d.image); err != nil {
		return err
	}
	return d.mount()
}
