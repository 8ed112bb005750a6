package disk

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"hearsay/internal/core/doctor"
	"hearsay/internal/testkit"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func withSegment(t *testing.T, folder string) (segment string) {
	must(t, os.MkdirAll(folder, 0o700))
	segment = filepath.Join(folder, "00000001-00.v1.seg")
	must(t, os.WriteFile(segment, nil, 0o600))
	return segment
}

func TestOnlyAMissingParentCounts(t *testing.T) {
	top := t.TempDir()
	for path, want := range map[string]string{top: "", top + "/d": "", top + "/a/d": top + "/a", top + "/a/b/d": top + "/a"} {
		if got := Survey(path).MissingParent; got != want {
			t.Errorf("%s: got %q, want %q", path, got, want)
		}
	}
}

func TestAFolderInMemoryIsRecognized(t *testing.T) {
	mounts, _ := os.ReadFile("/proc/self/mounts")
	if !strings.Contains(string(mounts), " /dev/shm tmpfs ") {
		t.Skip("/dev/shm is no tmpfs here")
	}
	f := Survey("/dev/shm/not-made")
	if found := f.AtStart(); len(found) != 1 || found[0].Cause != doctor.VolatileFolder {
		t.Errorf("got %+v", found)
	}
}

func TestAMountPointWithoutItsDiskIsFound(t *testing.T) {
	planned := mountPoints("UUID=1 / ext4\n# /dev/x /old ext4\n/dev/a /mnt/my\\040ssd/ ext4 nofail\n/dev/b /srv ext4\n/dev/c none swap\n")
	mounted := mountPoints("/dev/r / ext4\n/dev/b /srv ext4\n")
	for path, want := range map[string]string{"/mnt/my ssd/d": "/mnt/my ssd", "/mnt/my ssd": "/mnt/my ssd", "/mnt": "", "/srv/d": "", "/old/d": "", "/": ""} {
		if got := unmounted(path, planned, mounted); got != want {
			t.Errorf("%s: got %q, want %q", path, got, want)
		}
	}
}

func TestSiblingsAreUnusedFoldersWithMessages(t *testing.T) {
	top := t.TempDir()
	pattern := top + "/p-{name}.d/log"
	for _, folder := range []string{"p-old.d", "p-running.d", "other"} {
		withSegment(t, top+"/"+folder+"/log")
	}
	must(t, os.MkdirAll(top+"/p-empty.d/log", 0o700))
	running, err := Open(top + "/p-running.d/log")
	must(t, err)
	defer running.Close()
	if got := Siblings(pattern, "{name}", "new"); !slices.Equal(got, []string{top + "/p-old.d/log"}) {
		t.Errorf("of a new folder: %q", got)
	}
	if got := Siblings(pattern, "{name}", "running"); got != nil {
		t.Errorf("of a folder with messages: %q", got)
	}
}

func TestRootFindsItsFilesInAUsersFolder(t *testing.T) {
	testkit.NeedRoot(t)
	const user = 65534
	folder := t.TempDir()
	segment := withSegment(t, folder)
	if err := os.Chown(folder, user, user); err != nil {
		testkit.Missing(t, testkit.Root, err)
	}
	if f := Survey(folder); f.ForeignFiles != 1 || !strings.Contains(f.Foreign().Remedy, "chown -R 65534 ") {
		t.Errorf("got %+v", f)
	}
	must(t, os.Chown(segment, user, user))
	f := Survey(folder)
	warned := slices.ContainsFunc(f.AtStart(), func(found doctor.Finding) bool { return strings.Contains(found.Text, "runs as root") })
	if f.ForeignFiles != 0 || !warned {
		t.Errorf("got %+v and %+v", f, f.AtStart())
	}
}
