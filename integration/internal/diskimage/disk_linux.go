package diskimage

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
)

const blockSize = 4096

// A Disk is a mounted image.
type Disk struct {
	root  string // where the image is mounted
	image string
	guard *guard // guard unmounts the disk if the test dies; nil while the image is not mounted
}

// Check returns the reason why this process cannot create disks, or nil if it can. It creates a trial disk, because root in a
// user namespace or a container may lack the necessary privileges.
func Check() error {
	dir, err := os.MkdirTemp("", "hearsay-diskimage-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	d, err := New(filepath.Join(dir, "disk"), 8<<20)
	if err == nil {
		err = errors.Join(d.Freeze(), d.Close())
	}
	if err != nil {
		return fmt.Errorf("a disk needs root (go test -exec sudo), loop devices, and Debian's packages e2fsprogs and util-linux: %w", err)
	}
	return nil
}

// New creates the folder root and a sparse image file named root + ".img". It mounts the image on the folder.
func New(root string, size int64) (*Disk, error) {
	d := &Disk{root: root, image: root + ".img"}
	if err := os.Mkdir(root, 0o700); err != nil {
		return nil, err
	}
	if err := os.WriteFile(d.image, nil, 0o600); err != nil {
		return nil, err
	}
	if err := os.Truncate(d.image, size); err != nil {
		return nil, err
	}
	mkfs := exec.Command("mkfs.ext4", "-q", "-b", fmt.Sprint(blockSize), "-m", "0", "-E", "lazy_itable_init=0,lazy_journal_init=0", d.image)
	if err := run(mkfs); err != nil {
		return nil, err
	}
	if err := d.mount(); err != nil {
		return nil, err
	}
	return d, nil
}

// Path returns the path of a file on the disk.
func (d *Disk) Path(name string) string { return filepath.Join(d.root, name) }

// mount mounts the image with a long commit interval, so that ext4 commits its journal only when a program syncs.
func (d *Disk) mount() (err error) {
	d.guard, err = startGuard(d.root)
	if err != nil {
		return err
	}
	if err := d.guard.run("mount", "-o", "loop,commit=600", d.image, d.root); err != nil {
		return errors.Join(err, d.Close())
	}
	return nil
}

// Close thaws and unmounts the disk, and leaves its image. A second call does nothing.
func (d *Disk) Close() error {
	if d.guard == nil {
		return nil
	}
	g := d.guard
	d.guard = nil
	return g.release()
}

// checkMounted returns an error if the image is not mounted. Without this check, Freeze, Fill or
// MakeReadOnly would act on the host's own file system, which holds the mount point.
func (d *Disk) checkMounted() error {
	var inside, outside syscall.Stat_t
	if err := errors.Join(syscall.Stat(d.root, &inside), syscall.Stat(filepath.Dir(d.root), &outside)); err != nil {
		return fmt.Errorf("stat %s: %w", d.root, err)
	}
	if d.guard == nil || inside.Dev == outside.Dev {
		return fmt.Errorf("%s is not mounted", d.root)
	}
	return nil
}

func run(cmd *exec.Cmd) error {
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", cmd, err, out)
	}
	return nil
}
