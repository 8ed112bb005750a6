package web

import (
	"errors"
	"net/http"
	"slices"
	"strconv"

	"hearsay/lab/internal/control"
	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/maelstrom/history"
	"hearsay/lab/internal/maelstrom/nodefleet"
	"hearsay/lab/internal/replay"
)

// reporter is a fleet of a user's own nodes, live or recorded.
type reporter interface{ Report() fleet.NodeReport }

func (p *page) nodeFleet(r *http.Request) (reporter, error) {
	f, ok := p.cfg.Fleet.(reporter)
	if !ok {
		return nil, fleet.Cannot("this lab runs no nodes of your own: start it with --node COMMAND")
	}
	if control.OfAnother(r) {
		return nil, &control.Error{Text: "this lab is another user's", Exit: control.ExitUsage, Status: http.StatusForbidden}
	}
	return f, nil
}

// nodes returns the nodes' report without the problems of earlier runs, because the user may have fixed the program and
// restarted the nodes.
func (p *page) nodes(r *http.Request) (*fleet.NodeReport, error) {
	f, err := p.nodeFleet(r)
	if err != nil {
		return nil, err
	}
	report := f.Report()
	peers := p.cfg.Fleet.Peers()
	outdated := func(problem fleet.NodeProblem) bool {
		node, _ := fleet.Find(peers, problem.Node)
		return problem.Run < node.Run
	}
	report.Problems = history.Grouped(slices.DeleteFunc(report.Problems, outdated))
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
	stderr, err := stderrOf(f, number, r)
	if err != nil {
		return nil, control.Misused(err)
	}
	return &stderr, nil
}

// stderrOf returns a live node's current standard error, or a recorded node's standard error at the time in the request.
func stderrOf(f reporter, number int, r *http.Request) (nodefleet.Stderr, error) {
	run, recorded := f.(*replay.Run)
	if !recorded {
		return f.(*nodefleet.Fleet).Stderr(number)
	}
	at, err := readMoment(r.URL.Query().Get("at"))
	if err != nil {
		return nodefleet.Stderr{}, err
	}
	return run.StderrAt(number, at)
}
