package run

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"hearsay/internal/testkit"
	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/node"
)

// A peer is killed fifty times under traffic, and goes on from its resume file. If its output is a file, that has each
// message once and in order. If it is a pipe, those that were in it at the kill may come again.
func TestResume(t *testing.T) {
	testkit.Slow(t)
	if testing.Short() {
		t.Skip("it takes too long for -short")
	}
	t.Parallel()
	t.Run("file", func(t *testing.T) {
		t.Parallel()
		path := filepath.Join(t.TempDir(), "out")
		out, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
		if err != nil {
			t.Fatal(err)
		}
		defer out.Close()
		testResume(t, out, 0, func() string {
			text, _ := os.ReadFile(path)
			return string(text)
		})
	})
	t.Run("pipe", func(t *testing.T) {
		t.Parallel()
		var out clitest.SyncBuffer
		testResume(t, &out, 64<<10+4<<10, out.String)
	})
}

// testResume allows that a run begins with so many bytes that the one before has printed.
func testResume(t *testing.T, out io.Writer, again int, printed func() string) {
	group, position := clitest.FreeGroup(), filepath.Join(t.TempDir(), "position")
	said := map[string]*int{"ann": new(int), "cat": new(int)}
	ctx, stop := context.WithCancel(t.Context())
	var speaking sync.WaitGroup
	for name, count := range said {
		n, err := node.Start(node.Config{Name: name, Group: netip.MustParseAddrPort(group), Interfaces: []string{"lo"}})
		if err != nil {
			t.Fatal(err)
		}
		defer n.Close()
		speaking.Go(func() {
			for ; ctx.Err() == nil; time.Sleep(500 * time.Microsecond) {
				*count++
				n.Publish(t.Context(), fmt.Append(nil, *count))
			}
		})
	}
	run := func(until func()) {
		cmd := clitest.PeerCommand(t, group, "bob", "--resume", position)
		cmd.Stdout = out
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		defer cmd.Wait()
		defer cmd.Process.Kill()
		until()
	}
	for range 50 {
		run(func() {
			before := len(printed())
			clitest.Until(t, clitest.Patience, "it prints", func() bool { return len(printed()) > before })
			time.Sleep(rand.N(10 * time.Millisecond))
		})
	}
	stop()
	speaking.Wait()
	run(func() {
		for name, count := range said {
			clitest.Until(t, clitest.Patience, "all is printed", func() bool { return strings.Contains(printed(), fmt.Sprintf("%s: %d\n", name, *count)) })
		}
	})

	last, repeated := map[string]int{}, 0
	for line := range strings.Lines(printed()) {
		var number int
		name, text, _ := strings.Cut(line, ": ")
		if _, err := fmt.Sscanf(text, "%d\n", &number); err != nil || said[name] == nil {
			t.Fatalf("a damaged line: %q", line)
		}
		if back := last[name] + 1 - number; last[name] > 0 && back != 0 {
			if repeated += back; back < 0 || back*len(line) > again {
				t.Fatalf("%s: %d comes after %d", name, number, last[name])
			}
		}
		last[name] = number
	}
	t.Logf("%v, and %d came again", last, repeated)
}

// A damaged resume file, and one whose folder is removed, are reported, and the peer goes on.
func TestBadResumeFile(t *testing.T) {
	t.Parallel()
	group, damaged := clitest.FreeGroup(), filepath.Join(t.TempDir(), "position")
	if err := os.WriteFile(damaged, []byte("AaBbCc\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	a := clitest.StartPeer(t, group, "ann")
	b := clitest.StartPeer(t, group, "bob", "--resume", damaged)
	folder := t.TempDir()
	c := clitest.StartPeer(t, group, "cat", "--resume", filepath.Join(folder, "position"))
	clitest.Until(t, clitest.Patience, "the first position", func() bool {
		_, err := os.Stat(filepath.Join(folder, "position"))
		return err == nil
	})
	if err := os.RemoveAll(folder); err != nil {
		t.Fatal(err)
	}
	clitest.Until(t, clitest.Patience, "links", func() bool { return len(a.Status().Links) == 2 })
	fmt.Fprintln(a.Stdin, "hello")
	for _, test := range []struct {
		p    *clitest.Process
		want string
	}{{b, "the resume file is damaged"}, {c, "the resume file cannot be written"}} {
		test.p.WantLine("ann: hello")
		clitest.Until(t, clitest.Patience, test.want, func() bool { return strings.Contains(test.p.Stderr.String(), test.want) })
		if n := strings.Count(test.p.Stderr.String(), test.want); n != 1 {
			t.Errorf("%d lines with %q:\n%s", n, test.want, test.p.Stderr.String())
		}
	}
	clitest.Until(t, clitest.Patience, "the damaged file is replaced", func() bool {
		data, _ := os.ReadFile(damaged)
		return len(data) > 20
	})
}
