package diskimage

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"hearsay/internal/testkit"
)

const (
	testSize = 16 << 20
	// victimRoot names the mount point for the process that plays a test which is killed.
	victimRoot = "HEARSAY_DISKIMAGE_VICTIM"
)

func TestMain(m *testing.M) {
	if root := os.Getenv(victimRoot); root != "" {
		fmt.Println(freezeNewDisk(root))
		_, _ = io.Copy(io.Discard, os.Stdin) // until it is killed
		return
	}
	os.Exit(m.Run())
}

func freezeNewDisk(root string) error {
	d, err := New(root, testSize)
	if err != nil {
		return err
	}
	return d.Freeze()
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newRoot(t *testing.T) string {
	if testing.Short() {
		t.Skip("-short needs no root")
	}
	testkit.NeedRoot(t)
	testkit.NeedTool(t, "mkfs.ext4", "e2fsprogs")
	if err := Check(); err != nil {
		testkit.Missing(t, testkit.Root, err)
	}
	return filepath.Join(t.TempDir(), "disk")
}

func newDisk(t *testing.T) *Disk {
	d, err := New(newRoot(t), testSize)
	must(t, err)
	t.Cleanup(func() { must(t, d.Close()) })
	return d
}

func TestAFullDiskRefusesWritesUntilItIsFreed(t *testing.T) {
	d := newDisk(t)
	write := func() error { return os.WriteFile(d.Path("file"), make([]byte, 4*blockSize), 0o600) }
	must(t, d.Fill())
	if err := write(); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("a write to the full disk returns %v", err)
	}
	must(t, d.Free())
	must(t, write())
}

func TestNoFaultReachesTheFolderUnderADisk(t *testing.T) {
	d := newDisk(t)
	must(t, d.checkMounted())
	must(t, run(exec.Command("umount", "--lazy", d.root)))
	if d.checkMounted() == nil {
		t.Error("the empty mount point passes for the disk")
	}
}

func TestAFrozenDiskIsReleasedWhenItsTestIsKilled(t *testing.T) {
	root := newRoot(t)
	victim := exec.CommandContext(t.Context(), os.Args[0])
	victim.Env = append(os.Environ(), victimRoot+"="+root)
	_, err := victim.StdinPipe()
	must(t, err)
	out, err := victim.StdoutPipe()
	must(t, err)
	must(t, victim.Start())
	if result, _ := bufio.NewReader(out).ReadString('\n'); result != "<nil>\n" {
		t.Fatalf("freezing a new disk: %q", result)
	}
	// The open folder keeps the file system alive, so a write ends only if the guard thaws it.
	folder, err := os.OpenRoot(root)
	must(t, err)
	defer func() { _ = folder.Close() }()
	must(t, victim.Process.Kill())
	_ = victim.Wait() // with an error, since it was killed
	must(t, folder.WriteFile("file", nil, 0o600))

	testkit.Eventually(t, time.Minute, "the disk is unmounted", func() bool { return !isListed(t, root) })
}

func isListed(t *testing.T, root string) bool {
	mounts, err := os.ReadFile("/proc/self/mounts")
	must(t, err)
	return strings.Contains(string(mounts), root)
}
