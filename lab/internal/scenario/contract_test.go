package scenario

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"hearsay/lab/internal/engine"
	"hearsay/lab/internal/fleet"
)

// tampered is a fleet whose reader gets other batches than the peers give it.
type tampered struct {
	fleet.Fleet
	change func(*fleet.Batch)
}

func (f tampered) Virtual() bool { return true }

func (f tampered) Read(ctx context.Context, peer int, c fleet.Cursor) (*fleet.Batch, error) {
	b, err := f.Fleet.(fleet.Readable).Read(ctx, peer, c)
	if err == nil {
		f.change(b)
	}
	return b, err
}

func parseReading(steps, expect string) (*Scenario, error) {
	return Parse("a.yaml", fmt.Appendf(nil, "name: a\npeers: 4\nsteps: [wait: meshed, %s]\nexpect: [%s]\n", steps, expect))
}

func runReading(t *testing.T, steps, expect string, change func(*fleet.Batch)) *Result {
	t.Helper()
	sc, err := parseReading(steps, expect)
	if err != nil {
		t.Fatal(err)
	}
	e, err := engine.New(t.Context(), sc.Engine("sim", 1))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(e.Close)
	e.Fleet = tampered{e.Fleet, change}
	res, err := Run(t.Context(), sc, e, Config{Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	return res
}

const (
	tenMessages = "send: {from: 1, count: 10}, wait: delivered"
	// The reader gets ten messages, and ten more end with the peers while it is away.
	blackout = "read: 3, " + tenMessages + ", read: none, " + tenMessages + ", kill: all, start: all, read: 2"
)

func TestAReaderThatMovesGetsEverythingAndNoGap(t *testing.T) {
	steps := "read: 3, " + tenMessages + ", kill: 3, " + tenMessages + ", start: 3, sleep: 2s, read: none, " + tenMessages + ", read: 4"
	res := runReading(t, steps, "silent: 0, gaps: 0", func(*fleet.Batch) {})
	if want := (ReaderAccount{Expected: 30, Read: 30}); !res.Verdict.OK || *res.Reader != want {
		t.Errorf("%+v: %+v, want %+v", res.Verdict.Expectations, *res.Reader, want)
	}
}

func TestAGapTellsOfWhatEndedWithThePeers(t *testing.T) {
	res := runReading(t, blackout, "silent: 0, gaps: 0, gaps: 1", func(*fleet.Batch) {})
	for i, want := range []bool{true, false, true} {
		if got := res.Verdict.Expectations[i]; got.OK != want {
			t.Errorf("%+v, want ok = %v", got, want)
		}
	}
	if want := (ReaderAccount{Expected: 20, Read: 10, Gaps: 1}); *res.Reader != want {
		t.Errorf("%+v, want %+v", *res.Reader, want)
	}
}

func TestABrokenContractFails(t *testing.T) {
	const live = "read: 3, " + tenMessages
	fifth := func(m fleet.Message) bool { return m.Seq == 5 }
	for _, c := range []struct {
		name, steps string
		change      func(*fleet.Batch)
		want        string
	}{
		{"no gap", blackout, func(b *fleet.Batch) { b.Gaps = 0 }, "10 (read 10 of 20; missed 0, gaps 0): the reader lacks number 20 of peer-1"},
		{"dropped", live, func(b *fleet.Batch) { b.Messages = slices.DeleteFunc(b.Messages, fifth) }, "lacks number 5 of peer-1"},
		{"too few counted", live, func(b *fleet.Batch) { b.Messages, b.Missed = nil, 7 }, "3 (read 0 of 10; missed 7, gaps 0)"},
		{"an earlier gap", live, func(b *fleet.Batch) { b.Messages, b.Gaps = nil, 1 }, "(read 0 of 10; missed 0, gaps 1)"},
		{"twice", live, func(b *fleet.Batch) { b.Messages = append(b.Messages, b.Messages...) }, "got number 1 of peer-1 twice"},
		{"reversed", live, func(b *fleet.Batch) { slices.Reverse(b.Messages) }, "of peer-1 after number"},
		{"changed", live, func(b *fleet.Batch) {
			if i := slices.IndexFunc(b.Messages, fifth); i >= 0 {
				b.Messages[i].Text += "!"
			}
		}, "number 5 of peer-1 came with another text"},
		{"too late", tenMessages + ", sleep: 1s, read: 3", func(*fleet.Batch) {}, "nothing was sent after the reader began"},
	} {
		t.Run(c.name, func(t *testing.T) {
			all := runReading(t, c.steps, "silent: 0", c.change).Verdict.Expectations
			if got := all[len(all)-1]; got.OK || !strings.Contains(got.Got, c.want) {
				t.Errorf("%+v, want a failure with %q", got, c.want)
			}
		})
	}
}

func TestAMessageThatLeftNoTraceIsExcused(t *testing.T) {
	steps := "read: 3, " + tenMessages + ", isolate: 1, sleep: 5s, send: {from: 1, count: 5}, sleep: 1s, kill: 1, heal: all"
	res := runReading(t, steps, "silent: 0", func(*fleet.Batch) {})
	if want := (ReaderAccount{Expected: 15, Read: 10}); !res.Verdict.OK || *res.Reader != want {
		t.Errorf("%+v: %+v, want %+v", res.Verdict.Expectations, *res.Reader, want)
	}
}

func TestBadReadsAreExplained(t *testing.T) {
	for _, c := range []struct{ steps, want string }{
		{"send", "no step reads"},
		{"read: 1, send, read: none", "does not read in the end"},
		{"read: half, send", "read does not name one peer"},
		{"read: [1, 2], send", "read does not name one peer"},
		{"read: 5, send", "there is no peer 5"},
		{"read: 1", "nothing is sent"},
	} {
		if _, err := parseReading(c.steps, "silent: 0"); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %s", c.steps, err, c.want)
		}
	}
}

func TestAFleetWithoutReadersSaysSo(t *testing.T) {
	sc, err := parseReading("read: 1, send", "silent: 0")
	if err != nil {
		t.Fatal(err)
	}
	err = sc.Can(struct{ fleet.Fleet }{})
	if !errors.Is(err, fleet.ErrCannot) || !strings.HasPrefix(err.Error(), "a.yaml:3: ") {
		t.Error(err)
	}
}
