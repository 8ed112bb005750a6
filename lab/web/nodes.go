package web

import (
	"errors"
	"net/http"
	"slices"
	"strconv"

	"hearsay/lab/control"
	"hearsay/lab/fleet"
	"hearsay/lab/internal/maelstrom"
	"hearsay/lab/internal/nodefleet"
)

func (p *page) nodeFleet(r *http.Request) (*nodefleet.Fleet, error) {
	f, ok := p.cfg.Fleet.(*nodefleet.Fleet)
	if !ok {
		return nil, fleet.Cannot("this lab runs no nodes of your own: start it with --node COMMAND")
	}
	if control.OfAnother(r) {
		return nil, &control.Error{Text: "this lab is another user's", Exit: control.ExitUsage, Status: http.StatusForbidden}
	}
	return f, nil
}

// nodes leaves out the problems of earlier runs: a user may have mended the program, and restarted the nodes.
func (p *page) nodes(r *http.Request) (*fleet.NodeReport, error) {
	f, err := p.nodeFleet(r)
	if err != nil {
		return nil, err
	}
	report := f.Report()
	peers := f.Peers()
	outdated := func(problem fleet.NodeProblem) bool { return problem.Run < peers[problem.Node-1].Run }
	report.Problems = maelstrom.Grouped(slices.DeleteFunc(report.Problems, outdated))
	return &report, nil
}

func (p *page) stderr(r *http.Request) (*nodefleet.Stderr, error) {
	f, err := p.nodeFleet(r)
	if err != nil {
		return nil, err
	}
	number, err := strconv.Atoi(r.URL.Query().Get("peer"))
	if err != nil {
		return nil, control.Misused(errors.New("peer: write the node's number, as in ?peer=3"))
	}
	stderr, err := f.Stderr(number)
	if err != nil {
		return nil, control.Misused(err)
	}
	return &stderr, nil
}
