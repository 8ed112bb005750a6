package cli

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"hearsay/internal/nightly"
	"hearsay/internal/testkit"
	"hearsay/peer/api"
	"hearsay/peer/keys"
)

// The peers of a lab have a key of their own. Whoever reads the lab's first lines can use it, and it goes with the lab.
func TestLabMakesAKey(t *testing.T) {
	s := up(t, "--peers", "2")
	s.mu.Lock()
	file := regexp.MustCompile(`--key-file (\S+)`).FindStringSubmatch(s.out.String())
	s.mu.Unlock()
	if file == nil {
		t.Fatalf("it names no key file: %s", s.out.String())
	}
	ring, err := keys.Open(file[1])
	if err != nil {
		t.Fatal(err)
	}
	if _, err := api.NewClient(aPeer(t)).Health(t.Context()); err == nil || !strings.Contains(err.Error(), "it has a key") {
		t.Errorf("called without the key, a peer answers %v", err)
	}
	if _, err := api.NewClient(aPeer(t)).Keyed(ring).Health(t.Context()); err != nil {
		t.Errorf("called with the key, a peer answers %v", err)
	}
	s.cancel()
	s.ends(0)
	if _, err := os.Stat(file[1]); !os.IsNotExist(err) {
		t.Errorf("the key file is left behind (%v)", err)
	}
}

func TestOpenLab(t *testing.T) {
	up(t, "--peers", "2", "--open")
	if _, err := api.NewClient(aPeer(t)).Health(t.Context()); err != nil {
		t.Error(err)
	}
}

// What a run leaves as evidence, with its spans and the peers' logs, does not have the key in it.
func TestReportHasNoKey(t *testing.T) {
	nightly.Long(t)
	if apart(t) {
		return
	}
	good, _, _ := stories(t)
	notes, out := t.TempDir(), filepath.Join(t.TempDir(), "out")
	t.Setenv("XDG_RUNTIME_DIR", notes)
	code := make(chan int, 1)
	go func() {
		c, _, _ := runLab(t, t.Context(), "run", good, "--out", out)
		code <- c
	}()
	var secret string
	for end := time.Now().Add(20 * time.Second); secret == "" && time.Now().Before(end); time.Sleep(time.Millisecond) {
		files, _ := filepath.Glob(filepath.Join(notes, "hearsay", "key-*"))
		for _, f := range files {
			data, _ := os.ReadFile(f)
			_, secret, _ = strings.Cut(strings.TrimSpace(string(data)), "hearsay-key-1:")
		}
	}
	if got := <-code; got != 0 || secret == "" {
		t.Fatalf("exit %d; the key was %d characters long", got, len(secret))
	}
	read := 0
	filepath.WalkDir(out, func(path string, _ fs.DirEntry, _ error) error {
		data, _ := os.ReadFile(path)
		if read += len(data); bytes.Contains(data, []byte(secret)) {
			t.Errorf("the key stands in %s", path)
		}
		return nil
	})
	if read == 0 {
		t.Error("there is no evidence")
	}
}

// aPeer is where a peer of the lab serves its API.
func aPeer(t *testing.T) (addr string) {
	t.Helper()
	// A peer can have its links a moment before it registers its API on this machine.
	testkit.Eventually(t, 20*time.Second, "peer-1 is found", func() bool {
		var err error
		addr, err = api.Find("peer-1")
		return err == nil
	})
	return addr
}
