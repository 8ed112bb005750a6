package watch_test

import (
	"bytes"
	"testing"

	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/fleet/simfleet"
	"hearsay/lab/internal/watch"
)

func TestAnOpenPageAndANewPageBothGetTheWelcome(t *testing.T) {
	l := start(t, 3)
	seq := l.State().Seq
	l.Welcome(func(w *watch.Welcome) { w.KillPrefix = "docker kill shop-peer-" })
	l.Welcome(func(w *watch.Welcome) { w.Victim = 2 })

	want := watch.Welcome{KillPrefix: "docker kill shop-peer-", Victim: 2}
	if got := l.State().Welcome; got != want {
		t.Errorf("a new page gets %+v, want %+v", got, want)
	}
	l.until("sent in a batch", func(s *watch.State) bool { return s.Seq > seq })
	changes, _, err := l.After(t.Context(), seq)
	l.must(err)
	for _, c := range changes {
		if bytes.Contains(c.JSON, []byte(`"welcome":{"kill_prefix":"docker kill shop-peer-"`)) {
			return
		}
	}
	t.Errorf("none of %d batches has the welcome", len(changes))
}

// spansOnly is a fleet that reports no message, as real peers report no hidden one.
type spansOnly struct{ *simfleet.Fleet }

func (f spansOnly) Watch(tell func(fleet.Event)) (cancel func()) {
	return f.Fleet.Watch(func(e fleet.Event) {
		if e.Message == nil {
			tell(e)
		}
	})
}

func TestTheHiddenGreetingIsShownFromItsSpans(t *testing.T) {
	w, err := watch.New(watch.Options{NoPort: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(w.Close)
	l := lab{T: t, Watch: w}
	c, err := simfleet.Config(fleet.Config{}, 1)
	l.must(err)
	l.Fleet = simfleet.Live(c, w.Take)
	t.Cleanup(func() { l.must(l.Fleet.Close()) })
	w.Follow(spansOnly{l.Fleet})
	l.must(l.Do(t.Context(), fleet.New(nil, 4)))
	l.until("meshed", func(s *watch.State) bool { return s.Figures.Meshed && len(s.Peers) == 4 })

	post := fleet.Post{Topic: "$lab/hello", Text: []byte("hello from the lab"), Hidden: true, Transient: true}
	sent, err := l.Post(t.Context(), 2, post)
	l.must(err)
	w.Describe(sent.ID, &post)
	s := l.until("traced to all", func(s *watch.State) bool {
		return len(s.Messages) == 1 && s.Messages[0].Heard == 3 && s.Messages[0].From == 2
	})
	if m := s.Messages[0]; m.Text != string(post.Text) || m.Trace != sent.TraceID || !m.Traced {
		t.Errorf("the greeting is shown as %+v", m)
	}
	if f := s.Figures; f.Published+f.Delivered+f.Missing+f.Unexpected != 0 {
		t.Errorf("the greeting counts as an event: %+v", f)
	}
}
