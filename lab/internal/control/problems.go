package control

import (
	"errors"
	"fmt"
	"slices"

	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/maelstrom/history"
)

// problems returns the problems of a user's own nodes, grouped by kind. It omits the earlier runs of a restarted node, because
// the user may have fixed the program since.
func (s *Server) problems() []fleet.NodeProblem {
	nodes, ok := s.cfg.Fleet.(interface{ Report() fleet.NodeReport })
	if !ok {
		return nil
	}
	all := nodes.Report().Problems
	peers := s.cfg.Fleet.Peers()
	return history.Grouped(slices.DeleteFunc(all, func(p fleet.NodeProblem) bool { return p.Run < peers[p.Node-1].Run }))
}

// pointToProblems adds a hint about `lab status` to an error if a problem of the nodes is its probable cause.
func (s *Server) pointToProblems(err error) error {
	if errors.Is(err, fleet.ErrCannot) || !slices.ContainsFunc(s.problems(), func(p fleet.NodeProblem) bool { return p.Fails }) {
		return err
	}
	return fmt.Errorf("%w; lab status shows the nodes' problems", err)
}
