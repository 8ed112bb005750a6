package control

import (
	"context"

	"hearsay/lab/internal/maelstrom"
)

// asker is implemented by a fleet of a user's own Maelstrom nodes.
type asker interface {
	Workload() maelstrom.Workload
	Ask(ctx context.Context, node int, text string) (string, error)
}

// workload returns the Maelstrom workload, or "" if the lab does not run a user's own nodes.
func (s *Server) workload() maelstrom.Workload {
	if nodes, ok := s.cfg.Fleet.(asker); ok {
		return nodes.Workload()
	}
	return ""
}

// askNode implements Send for a workload without broadcasts. It sends one request to a node and reports the answer.
func (s *Server) askNode(ctx context.Context, nodes asker, from int, text string) (*Sent, error) {
	sentence, err := nodes.Ask(ctx, from, text)
	if err != nil {
		return nil, err
	}
	sent := &Sent{From: from, OK: true, Text: sentence}
	for _, p := range s.problems() {
		sent.Warning += p.Text + "\n"
	}
	return sent, nil
}
