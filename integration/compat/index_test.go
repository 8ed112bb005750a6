//go:build unix

package compat_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/internal/testkit"
	"hearsay/peer/node"
)

// A largeLog has so many sales, each followed by a bulky message. That is 18 MB, of which a start reads the newest 8 MiB
// whatever the indexes say.
const (
	sales     = 300
	bulkBytes = 60_000
)

// largeLog is a data folder of which most is known only by its indexes. Its peer is stopped.
type largeLog struct {
	*machine
	ids []string // of the sales
}

func sale(number int) node.Post {
	return node.Post{Topic: fmt.Sprint("sales/", number), Key: fmt.Sprint("sale-", number), Text: []byte("paid")}
}

func newLargeLog(t *testing.T, writer build) largeLog {
	l := largeLog{machine: newSaver(t, "till")}
	l.start(t, writer.peer)
	for number := range sales {
		l.ids = append(l.ids, l.post(t, sale(number)))
		l.post(t, node.Post{Topic: "bulk", Text: make([]byte, bulkBytes)})
	}
	l.stop(t)
	return l
}

// newSaver returns a machine with a data folder, whose segments have 2 MiB. Its peer looks for no other.
func newSaver(t *testing.T, name string) *machine {
	m := newMachine(t, name, "none", "")
	m.flags = append(m.flags, "--data", m.dataFolder(), "--retain-bytes", "32MiB")
	return m
}

// join has the machine's peer dial that of another machine.
func (m *machine) join(other *machine) {
	m.flags = append(m.flags, "--join", other.flags[slices.Index(other.flags, "--listen")+1])
}

// wantSales reads the last hour with the command of a build. It must print the sales from first to last, and end.
func wantSales(t *testing.T, commands build, at *machine, filter string, first, last int, flags ...string) {
	t.Helper()
	var want strings.Builder
	for number := first; number <= last; number++ {
		fmt.Fprintf(&want, "till [sales/%d]: paid\n", number)
	}
	if got := newReader(t, at, filter).read(t, commands, append(flags, "--since", "1h", "--until", "now")...); got != want.String() {
		t.Errorf("%s has %d lines for %s, want the sales %d to %d:\n%.500s", at.name, strings.Count(got, "\n"), filter, first, last, got)
	}
}

// indexesAreUsed has a peer of one release find messages by the indexes of the other: by number, by topic and by a sender's id. A peer
// rebuilds an index that it cannot use, and says nothing. So only the file's time tells.
func indexesAreUsed(t *testing.T, writer, reader build) {
	l := newLargeLog(t, writer)
	indexes, err := filepath.Glob(filepath.Join(l.dataFolder(), "index", "[0-9]*"))
	if err != nil || len(indexes) < 8 {
		t.Fatalf("the folder has the indexes %q, want 8 or more (%v)", indexes, err)
	}
	oldest := indexes[:len(indexes)/3]
	written := time.Now().Add(-time.Hour).Truncate(time.Minute)
	for _, path := range oldest {
		must(t, os.Chtimes(path, written, written))
	}

	l.start(t, reader.peer)
	values{}.await(t, l.machine)
	for _, number := range []int{0, sales / 5, sales - 1} {
		if id := l.post(t, sale(number)); id != l.ids[number] {
			t.Errorf("a retry of sale %d makes the message %s, and it was %s", number, id, l.ids[number])
		}
		wantSales(t, reader, l.machine, sale(number).Topic, number, number)
	}
	wantSales(t, reader, l.machine, "sales/#", 0, sales-1)
	l.stop(t)

	for _, path := range oldest {
		info, err := os.Stat(path)
		must(t, err)
		if !info.ModTime().Equal(written) {
			t.Errorf("the index %s was rebuilt", info.Name())
		}
	}
}

// aLogIsCopied has a new peer of one release copy what a peer of the other has only on its disk. It must then have it all alone.
func aLogIsCopied(t *testing.T, has, lacks build) {
	l := newLargeLog(t, has)
	l.start(t, has.peer)
	successor := newSaver(t, "successor")
	successor.join(l.machine)
	successor.start(t, lacks.peer)
	successor.awaitLink(t)
	testkit.Succeeds(t, patience, "the new peer has copied the log", func() error {
		if got := successor.status(t).Messages.Retained; got != 2*sales {
			return fmt.Errorf("it has %d of %d messages", got, 2*sales)
		}
		return nil
	})
	wantSales(t, lacks, successor, "sales/#", 0, sales-1) // a wait for the neighbor's word must end beside the other release too
	successor.stop(t)
	l.stop(t)

	successor.start(t, lacks.peer)
	values{}.await(t, successor)
	wantSales(t, lacks, successor, "sales/#", 0, sales-1, whileMissing(t, lacks)...)
}

// whileMissing returns the flags with which a read up to a time succeeds although a machine is missing. Release 0.11.0 needs none.
func whileMissing(t *testing.T, commands build) []string {
	t.Helper()
	const flag = "--allow-incomplete"
	if strings.Contains(string(output(t, commands.peer, "listen", "--help")), flag) {
		return []string{flag}
	}
	return nil
}
