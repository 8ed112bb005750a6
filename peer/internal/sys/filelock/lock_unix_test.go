//go:build unix

package filelock

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"hearsay/internal/testkit"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func lockAndStat(t *testing.T, path string) fs.FileInfo {
	t.Helper()
	lock, err := Lock(path, 0)
	must(t, err)
	if !Held(path) {
		t.Error("the lock does not count as held")
	}
	must(t, lock.Close())
	if Held(path) {
		t.Error("the lock counts as held after Close")
	}
	info, err := os.Stat(path)
	must(t, err)
	return info
}

func TestOnlyThoseWhoCouldReplaceALockCanOpenIt(t *testing.T) {
	for folderMode, want := range map[fs.FileMode]fs.FileMode{0o755: 0o600, 0o775: 0o660, 0o777: 0o666, 0o777 | fs.ModeSticky: 0o600} {
		folder := t.TempDir()
		must(t, os.Chmod(folder, folderMode))
		must(t, os.WriteFile(filepath.Join(folder, "earlier"), nil, 0o644))
		for _, name := range []string{"new", "earlier"} {
			if got := lockAndStat(t, filepath.Join(folder, name)).Mode(); got != want {
				t.Errorf("the %s lock in a folder of mode %v has %v, want %v", name, folderMode, got, want)
			}
		}
	}
}

func TestALinkInTheLocksPlaceChangesNoOtherFile(t *testing.T) {
	other := filepath.Join(t.TempDir(), "other")
	must(t, os.WriteFile(other, nil, 0o600))
	must(t, os.Chmod(other, 0o644))
	for _, link := range []func(string, string) error{os.Symlink, os.Link} {
		path := filepath.Join(t.TempDir(), "lock")
		must(t, link(other, path))
		if got := lockAndStat(t, path).Mode(); got != 0o644 {
			t.Errorf("the other file has the mode %v", got)
		}
	}
}

func TestRootLeavesALockThatTheFoldersOwnerCanOpen(t *testing.T) {
	testkit.NeedRoot(t)
	const user = 65534
	folder := t.TempDir()
	if err := os.Chown(folder, user, user); err != nil {
		testkit.Missing(t, testkit.Root, err)
	}
	if owner := system(lockAndStat(t, filepath.Join(folder, "lock"))).Uid; owner != user {
		t.Errorf("the lock belongs to user %d", owner)
	}
}

func TestAFolderThatMayNotBeWrittenIsReportedAsThat(t *testing.T) {
	folder := t.TempDir()
	must(t, os.Chmod(folder, 0o500))
	if os.Geteuid() == 0 {
		t.Skip("root may write everywhere")
	}
	if _, err := Lock(filepath.Join(folder, "lock"), 0); !errors.Is(err, fs.ErrPermission) {
		t.Errorf("got %v, want a denied permission", err)
	}
}
