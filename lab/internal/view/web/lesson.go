package web

import (
	"cmp"
	"errors"
	"net/http"
	"strconv"

	"hearsay/lab/internal/control"
	"hearsay/lab/internal/lesson"
	"hearsay/lab/internal/replay"
	"hearsay/lab/internal/watch"
)

// inLesson reports whether a request asks for a recording instead of the live peers. A recording is either a lesson (a
// simulated scenario) or a saved run.
func inLesson(r *http.Request) bool {
	return r.URL.Query().Has("scenario") || r.URL.Query().Has("run")
}

// index serves the main page. For a recorded run it redirects to the recording's own URL.
func (p *page) index(w http.ResponseWriter, r *http.Request) {
	if _, recorded := p.cfg.Fleet.(*replay.Run); recorded && !inLesson(r) {
		http.Redirect(w, r, "/?run", http.StatusFound)
		return
	}
	file(w, r)
}

func (p *page) recording(*http.Request) (*replay.Recording, error) {
	run, ok := p.cfg.Fleet.(*replay.Run)
	if !ok {
		return nil, &control.Error{Text: "this lab shows no recorded run: open one with lab replay FOLDER", Exit: control.ExitUsage, Status: http.StatusNotFound}
	}
	return &run.Recording, nil
}

// lesson returns the lesson or recorded run that a request names.
func (p *page) lesson(r *http.Request) (*lesson.Lesson, error) {
	q := r.URL.Query()
	if q.Has("run") {
		run, err := p.recording(r)
		if err != nil {
			return nil, err
		}
		return &run.Lesson, nil
	}
	seed, err := strconv.ParseUint(cmp.Or(q.Get("seed"), "1"), 10, 64)
	if err != nil {
		return nil, control.Misused(errors.New("seed: write a whole number, such as 1"))
	}
	l, err := p.lessons.Open(r.Context(), q.Get("scenario"), seed)
	if errors.Is(err, lesson.ErrUnknown) {
		return nil, &control.Error{Text: err.Error(), Exit: control.ExitUsage, Status: http.StatusNotFound}
	}
	if err != nil {
		return nil, control.Misused(err)
	}
	return l, nil
}

// watchOf returns the model of the mesh that a request refers to: that of a recording, or that of the live peers.
func (p *page) watchOf(r *http.Request) (*watch.Watch, error) {
	if !inLesson(r) {
		return p.cfg.Watch, nil
	}
	l, err := p.lesson(r)
	if err != nil {
		return nil, err
	}
	return l.Watch, nil
}

func (p *page) explainInLesson(r *http.Request) (*watch.Account, error) {
	l, err := p.lesson(r)
	if err != nil {
		return nil, err
	}
	a, err := l.Watch.Explain(r.URL.Query().Get("message"))
	if err != nil {
		return nil, control.Misused(err)
	}
	return a, nil
}
