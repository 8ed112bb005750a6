package browser

import (
	"context"
	"sync"
	"testing"
	"time"

	"hearsay/lab/internal/control"
	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/fleet/simfleet"
	"hearsay/lab/internal/view/tracepage"
	"hearsay/lab/internal/view/web"
	"hearsay/lab/internal/watch"
)

// lab is a whole one in this process: peers, simulated ones that live unless said, who watches them, and the page.
type lab struct {
	t      *testing.T
	fleet  fleet.Fleet
	watch  *watch.Watch
	server *control.Server
	traces *tracepage.Page // nil if the lab links to a Jaeger
	url    string          // of its page
	once   sync.Once
}

// start starts a lab on that port of 127.0.0.1; 0 is any that is free.
func start(t *testing.T, port, peers int) *lab {
	t.Helper()
	w, f := simulated(t)
	return startWith(t, port, peers, w, f)
}

// simulated are peers that live, and who watches them.
func simulated(t *testing.T) (*watch.Watch, *simfleet.Fleet) {
	t.Helper()
	w, err := watch.New(watch.Options{})
	if err != nil {
		t.Fatal(err)
	}
	c, err := simfleet.Config(fleet.Config{}, 1)
	if err != nil {
		t.Fatal(err)
	}
	return w, simfleet.Live(c, w.Take)
}

func startWith(t *testing.T, port, peers int, w *watch.Watch, f fleet.Fleet) *lab {
	t.Helper()
	return serve(t, peers, control.Config{Fleet: f, Watch: w, Port: port, Name: "test"}, "")
}

// serve starts a lab with a page.
func serve(t *testing.T, peers int, of control.Config, jaeger string) *lab {
	t.Helper()
	w, f := of.Watch, of.Fleet
	w.Follow(f)
	var traces *tracepage.Page
	if jaeger == "" {
		var err error
		traces, err = tracepage.Start(tracepage.Config{Watch: w})
		must(t, err)
	}
	s, err := control.New(of)
	if err != nil {
		t.Fatal(err)
	}
	web.Routes(s.Mux(), web.Config{Fleet: f, Watch: w, Name: of.Name, Token: s.Token(), Jaeger: jaeger, TracePage: traces.URL()})
	if err := f.Do(t.Context(), fleet.New(f.Peers(), peers)); err != nil {
		t.Fatal(err)
	}
	s.Serve()
	l := &lab{t: t, fleet: f, watch: w, server: s, traces: traces, url: s.URL()}
	t.Cleanup(l.stop)
	return l
}

// stop ends it, if it has not ended yet.
func (l *lab) stop() {
	l.once.Do(func() {
		l.server.Close()
		l.traces.Close()
		l.fleet.Close()
		l.watch.Close()
	})
}

// until waits until the lab itself knows something.
func (l *lab) until(what string, ok func(*watch.State) bool) {
	l.t.Helper()
	ctx, cancel := context.WithTimeout(l.t.Context(), 30*time.Second)
	defer cancel()
	if err := l.watch.Until(ctx, func(m *watch.Model) bool { return ok(m.State()) }); err != nil {
		l.t.Fatalf("not %s: %v", what, err)
	}
}

func (l *lab) meshed() {
	l.t.Helper()
	l.until("meshed", func(s *watch.State) bool { return s.Figures.Meshed && s.Figures.Peers > 1 })
}

// warm has everybody speak, so that the tree has formed.
func (l *lab) warm() {
	l.t.Helper()
	l.meshed()
	for i := range 6 {
		l.say(1+i, "warming up")
		time.Sleep(200 * time.Millisecond)
	}
}

func (l *lab) say(from int, text string) {
	l.t.Helper()
	if _, err := l.fleet.Publish(l.t.Context(), from, []byte(text)); err != nil {
		l.t.Fatal(err)
	}
}

// untouched is how many peers still live their first life.
func (l *lab) untouched() (n int) {
	for _, p := range l.fleet.Peers() {
		if p.Alive && p.Run == 1 {
			n++
		}
	}
	return n
}
