package watch

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"hearsay/lab/internal/fleet"
)

func TestWhatAProgramPrintsBeforeItsStartIsToldCountsForItsNewRun(t *testing.T) {
	m := NewModel(Config{Own: true, Data: true})
	m.env.foreign = true
	now := time.Unix(0, 0)
	tell := func(kind fleet.Kind, peer, run int, seq uint64) {
		now = now.Add(time.Second)
		message := &fleet.Message{ID: fmt.Sprint("a.", seq), Origin: "a", Seq: seq, Text: "x"}
		m.Event(fleet.Event{At: now, Kind: kind, Peer: peer, Run: run, Reason: "kill", Message: message})
	}
	tell(fleet.Started, 1, 1, 0)
	tell(fleet.Started, 2, 1, 0)
	tell(fleet.Said, 1, 1, 1)
	tell(fleet.Delivered, 2, 1, 1)
	tell(fleet.Ended, 2, 1, 0)
	tell(fleet.Said, 1, 1, 2)
	tell(fleet.Saved, 1, 1, 2)
	tell(fleet.Delivered, 2, 2, 1)
	tell(fleet.Delivered, 2, 2, 2)
	tell(fleet.Started, 2, 2, 0)
	if f := m.Figures(); f.Duplicated != 1 || f.Delivered != 2 || f.Missing != 0 || f.Unexpected != 0 {
		t.Errorf("duplicated %d, delivered %d, missing %d, unexpected %d; want 1, 2, 0, 0", f.Duplicated, f.Delivered, f.Missing, f.Unexpected)
	}
}

func TestAPeerThatIsDownIsPromisedWhatItWillBeOwed(t *testing.T) {
	const promised, notPromised = "peer-3 gets it when it returns: killed 100 ms before", "not expected at peer-3: killed 100 ms before"
	save := func(x *tale, w words) {
		x.m.Event(fleet.Event{At: at(w.at), Kind: fleet.Saved, Peer: w.from, Run: 1, Message: &w.Message})
	}
	value := func(x *tale, ms float64, text string) words {
		w := x.words(ms, 1, text)
		w.Topic, w.Kept = "price", true
		x.tell(w)
		return w
	}
	for name, test := range map[string]struct {
		then func(*tale, words)
		want string
	}{
		"it is acknowledged":    {save, promised},
		"it is not":             {func(*tale, words) {}, notPromised},
		"it has expired":        {func(x *tale, w words) { save(x, w); x.now(11 * 60_000) }, notPromised},
		"a later value is kept": {func(x *tale, w words) { save(x, w); value(x, 300, "new") }, notPromised},
		"a newcomer has ended":  {func(x *tale, w words) { save(x, w); x.start(300, 4); x.kill(400, 4) }, "not expected at peer-4"},
		"two are down":          {func(x *tale, w words) { save(x, w); x.kill(201, 2) }, "peer-2, peer-3 are down, and get it when they return"},
		"it has returned":       {func(x *tale, w words) { save(x, w); x.start(300, 3) }, "received by 0 of 2"},
	} {
		x := newTale(t, 3)
		x.kill(100, 3)
		test.then(x, value(x, 200, "old"))
		a, err := x.m.Account("old")
		if err != nil {
			t.Fatal(err)
		}
		if got := a.String(); !strings.Contains(got, test.want) || strings.Count(got, "peer-3") != 1 {
			t.Errorf("%s: want %q, and peer-3 once, in\n%s", name, test.want, got)
		}
	}
}
