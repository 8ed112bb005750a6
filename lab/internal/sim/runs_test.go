package sim

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

// wantRunsInOrder demands that a reader of the history at h gets all that a writer has published, in the writer's order.
func wantRunsInOrder(t *testing.T, h, writer *Host, count int) {
	t.Helper()
	s := h.SubscribeHistory()
	defer s.Close()
	var texts []string
	for _, m := range s.Take() {
		if m.Name == writer.Name {
			texts = append(texts, string(m.Text))
		}
	}
	if len(texts) != count || !slices.IsSorted(texts) {
		t.Errorf("seed %d: %s shows %d of %d messages of %s: %v", h.w.cfg.Seed, h.Name, len(texts), count, writer.Name, texts)
	}
}

// A paused peer finds the end of a writer's run in its sockets, and gets the next run from a neighbor.
func TestRunsStayInOrderAtAPeerThatWasPaused(t *testing.T) {
	for _, test := range []struct {
		name        string
		run, paused time.Duration // how long each run lasts within the pause, and the pause
	}{
		{"the run ends in the socket", time.Second, 5 * time.Second},
		{"the run outlasts the link", 4 * time.Second, 6 * time.Second},
		{"whole runs lie in the socket", 600 * time.Millisecond, 2500 * time.Millisecond},
		{"the pause is short", 300 * time.Millisecond, 900 * time.Millisecond},
	} {
		t.Run(test.name, func(t *testing.T) {
			for seed := range uint64(10) {
				w := New(Config{Seed: seed + 1, Jitter: 0.5, Retain: week})
				hosts := startAll(w, slices.Repeat([]Options{{Data: true}}, 5)...)
				writer, paused := hosts[0], hosts[1]
				count := 0
				write := func(d time.Duration) {
					for end := w.Now() + d; w.Now() < end; w.Run(50 * time.Millisecond) {
						count++
						if _, err := writer.Publish(fmt.Appendf(nil, "%03d", count)); err != nil {
							t.Fatal(err)
						}
					}
				}
				write(time.Second)
				w.Run(time.Duration(seed%10) * time.Second) // a quiet link has had no CLOCK for a while
				paused.Pause()
				for end := w.Now() + test.paused; w.Now() < end; {
					write(min(test.run, end-w.Now()))
					writer.Sync(func(error) {})
					w.Run(20 * time.Millisecond)
					writer.Kill()
					writer.Start()
				}
				paused.Resume()
				write(time.Second)
				w.Run(10 * time.Second)
				wantRunsInOrder(t, paused, writer, count)

				paused.Kill()
				paused.Start()
				newcomer := startAll(w, Options{Data: true})[0]
				wantRunsInOrder(t, paused, writer, count)
				wantRunsInOrder(t, newcomer, writer, count)
				if v := w.Failed(); v != nil {
					t.Fatalf("seed %d: %v", seed+1, v)
				}
			}
		})
	}
}
