package web

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"hearsay/lab/internal/control"
	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/kit/framelog"
)

const (
	// maxRows limits the packets in one HTTP response. maxFilter limits the frame types, and the peers, that a
	// request's filter may name.
	maxRows   = 500
	maxFilter = 256
)

var errNotSimulated = fleet.Cannot("only simulated peers can be paused, and show their frames: start the lab with --engine sim, or open a lesson")

// simulator is a fleet whose clock can be paused and stepped, and that logs the frames which its peers exchange.
type simulator interface {
	Pace() fleet.Pace
	SetPace(fleet.Pace) error
	Step(framelog.Filter) (arrived bool, err error)
	Frames() *framelog.Log
}

func (p *page) simulator() (simulator, error) {
	s, ok := p.cfg.Fleet.(simulator)
	if !ok || s.Frames() == nil {
		return nil, errNotSimulated
	}
	return s, nil
}

// paceChange is a request to pause or change the speed. Omitted fields stay unchanged.
type paceChange struct {
	Paused *bool    `json:"paused"`
	Speed  *float64 `json:"speed"`
}

// moment is the simulator's pace and time after a pace change or a step.
type moment struct {
	fleet.Pace
	At      float64 `json:"at"`
	Arrived bool    `json:"arrived,omitempty"` // the step has ended at a frame
}

func (p *page) setPace(r *http.Request) (*moment, error) {
	s, err := p.simulator()
	if err != nil {
		return nil, err
	}
	var change paceChange
	if err := readBody(r.Body, &change, `{"paused":true} or {"speed":0.01}`); err != nil {
		return nil, err
	}
	pace := s.Pace()
	if change.Paused != nil {
		pace.Paused = *change.Paused
	}
	if change.Speed != nil {
		pace.Speed = *change.Speed
	}
	if err := s.SetPace(pace); err != nil {
		return nil, control.Misused(err)
	}
	p.cfg.Watch.Refresh(r.Context())
	return &moment{Pace: pace, At: framelog.Millis(p.cfg.Fleet.Now())}, nil
}

func (p *page) step(r *http.Request) (*moment, error) {
	s, err := p.simulator()
	if err != nil {
		return nil, err
	}
	var filter framelog.Filter
	if err := readBody(r.Body, &filter, `{} or {"skip":["PING","PONG"],"peers":[1]}`); err != nil {
		return nil, err
	}
	if err := checkFilter(filter); err != nil {
		return nil, err
	}
	arrived, err := s.Step(filter)
	if err != nil {
		return nil, err
	}
	p.cfg.Watch.Refresh(r.Context())
	return &moment{Pace: s.Pace(), At: framelog.Millis(p.cfg.Fleet.Now()), Arrived: arrived}, nil
}

func readBody[T paceChange | framelog.Filter](body io.Reader, into *T, example string) error {
	d := json.NewDecoder(body)
	d.DisallowUnknownFields()
	err := d.Decode(into)
	if err == nil && d.More() {
		err = errors.New("there is more than one value")
	}
	if err != nil {
		return control.Misused(fmt.Errorf("%w; the body is %s", err, example))
	}
	return nil
}

func (p *page) frames(r *http.Request) (*framelog.Window, error) {
	log, now, err := p.framesOf(r)
	if err != nil {
		return nil, err
	}
	q := r.URL.Query()
	at := now
	if q.Has("at") {
		if at, err = readMoment(q.Get("at")); err != nil {
			return nil, err
		}
	}
	rows, err := readCount(q, "rows", "100")
	if err != nil {
		return nil, err
	}
	inFlight, err := readCount(q, "in_flight", "12")
	if err != nil {
		return nil, err
	}
	filter, err := readFilter(q)
	if err != nil {
		return nil, err
	}
	w := log.Window(min(at, now), rows, inFlight, filter)
	return &w, nil
}

// readCount parses the query parameter name as a number of packets from 1 to maxRows. It uses byDefault if the
// parameter is missing.
func readCount(q url.Values, name, byDefault string) (int, error) {
	n, err := strconv.Atoi(cmp.Or(q.Get(name), byDefault))
	if err != nil || n < 1 || n > maxRows {
		return 0, control.Misused(fmt.Errorf("%s: give a number from 1 to %d", name, maxRows))
	}
	return n, nil
}

// framesOf returns the frame log that a request refers to, and that log's current time.
func (p *page) framesOf(r *http.Request) (log *framelog.Log, now float64, err error) {
	if inLesson(r) {
		l, err := p.lesson(r)
		if err != nil {
			return nil, 0, err
		}
		return l.Frames, l.Ended, nil
	}
	s, err := p.simulator()
	if err != nil {
		return nil, 0, err
	}
	return s.Frames(), framelog.Millis(p.cfg.Fleet.Now()), nil
}

// readMoment parses a time in Unix milliseconds, and rounds it to the microsecond.
func readMoment(text string) (float64, error) {
	at, err := strconv.ParseFloat(text, 64)
	if err != nil || math.IsNaN(at) || math.Abs(at) > 1e15 {
		return 0, control.Misused(errors.New("at: give a time in milliseconds since 1970"))
	}
	return math.Round(at*1000) / 1000, nil
}

func readFilter(q url.Values) (f framelog.Filter, err error) {
	comma := func(r rune) bool { return r == ',' }
	f.Skip = strings.FieldsFunc(q.Get("skip"), comma)
	for _, text := range strings.FieldsFunc(q.Get("peers"), comma) {
		number, err := strconv.Atoi(text)
		if err != nil {
			return f, control.Misused(errors.New("peers: write their numbers, as in 1,4"))
		}
		f.Peers = append(f.Peers, number)
	}
	f.Client = q.Get("client") == "true"
	f.Text = q.Get("text")
	f.Reads = q.Get("reads") == "true"
	return f, checkFilter(f)
}

func checkFilter(f framelog.Filter) error {
	if len(f.Skip) > maxFilter || len(f.Peers) > maxFilter {
		return control.Misused(fmt.Errorf("a filter names at most %d verbs, and as many peers", maxFilter))
	}
	return nil
}
