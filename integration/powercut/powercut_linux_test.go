package powercut_test

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"hearsay/internal/testkit"
)

// sender posts numbered messages to one machine, each until it is acknowledged.
type sender struct {
	*machine
	id           string
	keeps        bool // its messages set a value
	acknowledged atomic.Int64
}

// sendNext sends the first message that is not acknowledged.
func (s *sender) sendNext() error {
	number := s.acknowledged.Load() + 1
	path := "/messages"
	if s.keeps {
		path = "/publish?keep&topic=" + s.id
	}
	text := fmt.Sprint(s.id, " ", number)
	_, err := s.call("POST", path, text, text)
	if err == nil {
		s.acknowledged.Store(number)
	}
	return err
}

// linePrefix is how the lines of its messages begin.
func (s *sender) linePrefix() string {
	if s.keeps {
		return fmt.Sprintf("%s [%s]: %s ", s.name, s.id, s.id)
	}
	return fmt.Sprintf("%s: %s ", s.name, s.id)
}

func TestAPowerCutLosesNothingThatWasAcknowledged(t *testing.T) {
	testkit.Slow(t)
	program := peerProgram(t)
	a, b := newMachine(t, program, "a"), newMachine(t, program, "b")
	var senders []*sender
	for i, m := range []*machine{a, a, a, b, b, b} {
		senders = append(senders, &sender{machine: m, id: fmt.Sprint("s", i), keeps: i%3 == 0})
	}
	a.start("--join", b.listen)
	b.start("--join", a.listen)
	for round, realCuts := 1, 0; realCuts < 2; round++ {
		if round > 6 {
			t.Fatal("a file that was not synced survives the cuts, so they prove nothing")
		}
		if cutUnderLoad(t, senders, a, b) {
			realCuts++
		}
		for _, s := range senders {
			wantSaved(t, s)
		}
		run(t, program, "data", "check", a.path("data"))
		run(t, program, "data", "check", b.path("data"))
		a, b = b, a // they return in the other order
		a.start("--join", b.listen)
		wantValues(t, senders, a)
		b.start("--join", a.listen)
		for _, s := range senders {
			must(t, s.sendNext()) // the message that was under way
		}
		wantPrinted(t, senders, a)
		wantPrinted(t, senders, b)
	}
	for _, m := range []*machine{a, b} {
		if log := m.logged(); strings.Contains(log, "gap:") || strings.Contains(log, "level=ERROR") {
			t.Errorf("%s has logged a gap or an error", m.name)
		}
	}
}

// cutUnderLoad cuts the power while all senders are at work. It reports whether that took what was not synced: the kernel
// may write that back of its own accord.
func cutUnderLoad(t *testing.T, senders []*sender, machines ...*machine) (real bool) {
	var busy sync.WaitGroup
	for _, s := range senders {
		busy.Go(func() {
			for s.sendNext() == nil {
			}
		})
	}
	for _, s := range senders {
		want := s.acknowledged.Load() + 40
		testkit.Succeeds(t, patience, s.id+" sends", func() error {
			if got := s.acknowledged.Load(); got < want {
				return fmt.Errorf("%d of %d messages are acknowledged", got, want)
			}
			return nil
		})
	}
	for _, m := range machines {
		must(t, os.RemoveAll(m.path("control")))
		must(t, os.WriteFile(m.path("control"), []byte("not synced"), 0o600))
	}
	for _, m := range machines {
		must(t, m.process.Process.Kill())
	}
	for _, m := range machines {
		m.kill()
	}
	busy.Wait()
	real = true
	for _, m := range machines {
		must(t, m.disk.LosePower())
		control, _ := os.ReadFile(m.path("control")) // it is empty or gone
		real = real && len(control) == 0
	}
	return real
}

// wantSaved wants the acknowledged messages on their publisher's own disk.
func wantSaved(t *testing.T, s *sender) {
	t.Helper()
	dump := run(t, s.program, "data", "dump", s.path("data"))
	for number := range s.acknowledged.Load() {
		if line := fmt.Sprintf(" %s%d\n", s.linePrefix(), number+1); !strings.Contains(dump, line) {
			t.Fatalf("%s acknowledged %d messages of %s, and its disk lacks number %d", s.name, s.acknowledged.Load(), s.id, number+1)
		}
	}
}

// wantValues wants the value that m has acknowledged last, or the one that was under way.
func wantValues(t *testing.T, senders []*sender, m *machine) {
	t.Helper()
	values, err := m.call("GET", "/values", "", "")
	must(t, err)
	for _, s := range senders {
		has := func(number int64) bool { return strings.Contains(values, fmt.Sprintf(`"%s %d"`, s.id, number)) }
		if last := s.acknowledged.Load(); s.keeps && s.machine == m && !has(last) && !has(last+1) {
			t.Fatalf("%s acknowledged the value %d, and has %s", m.name, last, values)
		}
	}
}

// wantPrinted wants each message of the other machine once and in order. Of a value, older ones may be left out.
func wantPrinted(t *testing.T, senders []*sender, reader *machine) {
	t.Helper()
	for _, s := range senders {
		if s.machine == reader {
			continue
		}
		testkit.Succeeds(t, patience, reader.name+" prints the messages of "+s.id, func() error {
			last := int64(0)
			for _, text := range reader.printed(s.linePrefix()) {
				number, err := strconv.ParseInt(text, 10, 64)
				if err != nil || number <= last || number > last+1 && !s.keeps {
					t.Fatalf("%s printed %q of %s after %d", reader.name, text, s.id, last)
				}
				last = number
			}
			if last != s.acknowledged.Load() {
				return fmt.Errorf("it has printed %d of %d", last, s.acknowledged.Load())
			}
			return nil
		})
	}
}

func TestARealDiskFillsUpAndTurnsReadOnly(t *testing.T) {
	program := peerProgram(t)
	m, neighbor := newMachine(t, program, "full"), newMachine(t, program, "neighbor")
	m.start("--quiet")
	neighbor.start("--join", m.listen)
	must(t, m.disk.Fill())
	long := strings.Repeat("x", 60_000)
	sent := 0
	testkit.Succeeds(t, patience, "the neighbor's disk stands in", func() error {
		sent++
		_, err := m.call("POST", "/messages", "", long)
		if status, _ := m.call("GET", "/status", "", ""); err != nil || !strings.Contains(status, "disk-failing") {
			return fmt.Errorf("the error is %v, and the status %s", err, status)
		}
		return nil
	})
	if _, err := m.call("POST", "/messages", "new", "refused"); err == nil || !strings.Contains(err.Error(), "no space left") {
		t.Errorf("a new id gets the error %v", err)
	}
	testkit.Succeeds(t, patience, "relaying goes on", func() error {
		if got := len(neighbor.printed("full: x")); got < sent {
			return fmt.Errorf("the neighbor has %d of %d", got, sent)
		}
		return nil
	})
	neighbor.kill()
	sent++
	if _, err := m.call("POST", "/messages", "", long); err == nil || !strings.Contains(err.Error(), "no space left") {
		t.Errorf("with no disk in reach the error is %v", err)
	}
	must(t, m.disk.Free())
	testkit.Succeeds(t, patience, "saving resumes", func() error {
		_, err := m.call("POST", "/messages", "again", "again")
		return err
	})
	m.kill()
	must(t, m.disk.LosePower())
	if got := strings.Count(run(t, program, "data", "dump", m.path("data")), long); got != sent {
		t.Errorf("the disk has %d of the %d messages that were accepted", got, sent)
	}

	must(t, m.disk.MakeReadOnly())
	cmd := m.command()
	said, _ := cmd.CombinedOutput() // the exit code tells
	if cmd.ProcessState.ExitCode() != 2 || strings.Count(string(said), "\n") != 1 || !strings.Contains(string(said), "read-only file system") {
		t.Errorf("on a read-only disk the peer exits with %d, and says %q", cmd.ProcessState.ExitCode(), said)
	}
	run(t, program, "data", "check", m.path("data"))
}
