package web

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"

	"hearsay/lab/internal/control"
	"hearsay/lab/internal/fleet"
)

// BroadcastChoice holds the peers' broadcast mode. It is used as a request, as a response, and as an event in the stream.
type BroadcastChoice struct {
	Broadcast fleet.Broadcast `json:"broadcast"`
}

// broadcast returns the peers' current broadcast mode. It is empty if the fleet cannot switch modes.
func (p *page) broadcast() fleet.Broadcast {
	b, ok := p.cfg.Fleet.(fleet.Broadcaster)
	if !ok {
		return ""
	}
	return b.Broadcast()
}

func (p *page) setBroadcast(r *http.Request) (any, error) {
	b, ok := p.cfg.Fleet.(fleet.Broadcaster)
	if !ok {
		return nil, fleet.ErrOneBroadcast
	}
	choice, err := readChoice(r.Body)
	if err != nil {
		return nil, control.Misused(fmt.Errorf(`%w; the body is {"broadcast":"flood"} or {"broadcast":"plumtree"}`, err))
	}
	b.SetBroadcast(choice.Broadcast)
	return choice, nil
}

func readChoice(body io.Reader) (BroadcastChoice, error) {
	var choice BroadcastChoice
	d := json.NewDecoder(body)
	d.DisallowUnknownFields()
	if err := d.Decode(&choice); err != nil {
		return choice, err
	}
	if choice.Broadcast == "" {
		return choice, errors.New("broadcast is missing")
	}
	if d.More() {
		return choice, errors.New("there is more than one value")
	}
	return choice, nil
}
