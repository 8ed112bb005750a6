package control

import (
	"errors"
	"fmt"
	"slices"

	"hearsay/lab/fleet"
	"hearsay/lab/internal/maelstrom"
)

// problems are those of a user's own nodes, one of each kind. A node that was started again may run a corrected program, so
// its earlier runs are left out.
func (s *Server) problems() []fleet.NodeProblem {
	nodes, ok := s.cfg.Fleet.(interface{ Report() fleet.NodeReport })
	if !ok {
		return nil
	}
	all := nodes.Report().Problems
	peers := s.cfg.Fleet.Peers()
	return maelstrom.Grouped(slices.DeleteFunc(all, func(p fleet.NodeProblem) bool { return p.Run < peers[p.Node-1].Run }))
}

// pointToProblems adds to an error where its probable cause is shown.
func (s *Server) pointToProblems(err error) error {
	if errors.Is(err, fleet.ErrCannot) || !slices.ContainsFunc(s.problems(), func(p fleet.NodeProblem) bool { return p.Fails }) {
		return err
	}
	return fmt.Errorf("%w; lab status shows the nodes' problems", err)
}
