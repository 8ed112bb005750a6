package web

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/kit/framelog"
	"hearsay/lab/internal/lesson"
	"hearsay/lab/internal/watch"
)

// move posts a change of pace, or a step.
func (s *site) move(path, body string) (m moment, status int) {
	s.t.Helper()
	r, err := http.Post(s.url+path, "application/json", strings.NewReader(body))
	if err != nil {
		s.t.Fatal(err)
	}
	defer func() { _ = r.Body.Close() }()
	if err := json.NewDecoder(r.Body).Decode(&m); err != nil {
		s.t.Fatal(err)
	}
	return m, r.StatusCode
}

func (s *site) await(what string, ok func(*watch.State) bool) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), time.Minute)
	defer cancel()
	if err := s.watch.Until(ctx, func(m *watch.Model) bool { return ok(m.State()) }); err != nil {
		s.t.Fatalf("not %s: %v", what, err)
	}
}

func TestAPausedSimulatorMovesOnlyBySteps(t *testing.T) {
	s := serve(t, 3, nil)
	s.await("meshed", func(state *watch.State) bool { return state.Figures.Meshed })
	paused, _ := s.move("/api/pace", `{"paused":true}`)
	if _, err := s.fleet.Publish(t.Context(), 1, []byte("step by step")); err != nil {
		t.Fatal(err)
	}
	slept := make(chan error, 1)
	go func() { slept <- s.fleet.Sleep(t.Context(), time.Minute) }()
	s.await("told of the pause", func(state *watch.State) bool {
		return state.Pace != nil && state.Pace.Paused && len(state.Grid.Rows) == 1
	})
	var w framelog.Window
	if s.get("/api/frames", &w); w.At != paused.At {
		t.Fatalf("paused at %f, and now it is %f", paused.At, w.At)
	}
	held := []string{s.watch.State().Grid.Rows[0].Held}
	for at := paused.At; len(held) < 100 && held[len(held)-1] != "hhh"; {
		m, _ := s.move("/api/step", `{}`)
		s.get("/api/frames?rows=1", &w)
		if !m.Arrived || !m.Paused || m.At < at || w.Packets[0].Arrivals[0].At != m.At {
			t.Fatalf("a step from %f: %+v, %+v", at, m, w)
		}
		at = m.At
		held = append(held, s.watch.State().Grid.Rows[0].Held)
	}
	if held = slices.Compact(held); len(held) != 3 || held[0] != "h!!" || held[2] != "hhh" {
		t.Errorf("step by step it was held %q", held)
	}
	if m, _ := s.move("/api/pace", `{"speed":0.01}`); m.Pace != (fleet.Pace{Paused: true, Speed: 0.01}) {
		t.Errorf("after a new speed: %+v", m)
	}
	if err := s.fleet.Close(); err != nil || <-slept == nil {
		t.Errorf("a sleep outlasts the fleet, or succeeds without its time: %v", err)
	}
}

func TestTablesAreReadByThemselves(t *testing.T) {
	s := serve(t, 3, nil)
	if _, err := s.fleet.Post(t.Context(), 1, fleet.Post{Topic: "milk", Keep: true, Text: []byte("0.99")}); err != nil {
		t.Fatal(err)
	}
	s.await("the same everywhere", func(state *watch.State) bool {
		v := state.Tables
		return v != nil && len(v.Topics) == 1 && v.Topics[0].State == "same" && len(v.Topics[0].Versions[0].Peers) == 3
	})
}

func TestALessonAnswersLikeALab(t *testing.T) {
	s := serve(t, 1, func(c *Config) { c.Fleet = prompt{c.Fleet} }) // which is no simulator
	const of = "scenario=split-brain&seed=18446744073709551615"
	var l lesson.Lesson
	if s.get("/api/lesson?"+of, &l); !l.Passed || l.Seed != 1<<64-1 || len(l.State.Messages) != 3 {
		t.Fatalf("%+v", l)
	}
	var a watch.Account
	if s.get("/api/lesson/explain?message=1.09&"+of, &a); a.Now != "replaced" {
		t.Errorf("%+v", a)
	}
	var w framelog.Window
	if s.get(fmt.Sprintf("/api/frames?at=%f&rows=1&%s", framelog.Millis(a.Said), of), &w); w.InFlight == 0 || w.After <= w.At {
		t.Errorf("when it was sent: %+v", w)
	}
	var r watch.Replay
	if s.get("/api/replay?at=0&"+of, &r); r.Oldest != l.Began {
		t.Errorf("the past begins at %f, and the lesson at %f", r.Oldest, l.Began)
	}
	if r := s.get("/api/traces/"+a.Trace+"?"+of, nil); r.StatusCode != http.StatusOK {
		t.Errorf("its trace: %s", r.Status)
	}
	var refusal struct{ Error string }
	if s.get("/api/frames", &refusal); !strings.Contains(refusal.Error, "--engine sim") {
		t.Errorf("the frames of real peers: %q", refusal.Error)
	}
}

func TestBadPacesAndLessonsAreRefused(t *testing.T) {
	s := serve(t, 1, nil)
	for _, body := range []string{``, `{"speed":0}`, `{"speed":2}`, `{"speed":"slow"}`, `{"pause":true}`, `{} {}`} {
		if _, status := s.move("/api/pace", body); status != http.StatusBadRequest {
			t.Errorf("%s: %d", body, status)
		}
	}
	for path, want := range map[string]string{
		"/api/frames?at=x": "at:", "/api/frames?rows=0": "rows:", "/api/frames?rows=501": "rows:", "/api/frames?peers=root": "peers:",
		"/api/frames?in_flight=501": "in_flight:",
		"/api/lesson":               "choose one of", "/api/lesson?scenario=values&seed=-1": "seed:", "/api/replay?at=0&scenario=none": "split-brain",
	} {
		var e struct{ Error string }
		if r := s.get(path, &e); r.StatusCode/100 != 4 || !strings.Contains(e.Error, want) {
			t.Errorf("%s: %s, %q", path, r.Status, e.Error)
		}
	}
}
