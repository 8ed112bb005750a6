package api

import (
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"
)

// A program that calls Note leaves only a note, in the folder of its session.
func TestTheLatestNoteOfAnAddressCountsAlsoFromCron(t *testing.T) {
	usual := sessionRoot
	t.Cleanup(func() { sessionRoot = usual })
	sessionRoot = t.TempDir()
	t.Setenv("XDG_RUNTIME_DIR", "")
	t.Setenv("TMPDIR", t.TempDir())
	dir := filepath.Join(sessionRoot, strconv.Itoa(os.Getuid()), "hearsay")
	if err := makePrivate(dir); err != nil {
		t.Fatal(err)
	}
	_, s := serve(t)
	for pid, name := range []string{"killed", "restarted"} {
		note := pidFile(dir, notePrefix, pid)
		if err := os.WriteFile(note, []byte(name+" "+s.Addr()+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Chtimes(note, time.Time{}, time.Unix(int64(1+pid), 0)); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := FindLocal(""); err != nil || got != (Local{Name: "restarted", Addr: s.Addr()}) {
		t.Errorf("found %+v (%v)", got, err)
	}
}
