package control

import (
	"context"

	"hearsay/lab/internal/maelstrom"
)

// asker is a fleet of a user's own nodes.
type asker interface {
	Workload() maelstrom.Workload
	Ask(ctx context.Context, node int, text string) (string, error)
}

// workload is empty unless the lab runs a user's own nodes.
func (s *Server) workload() maelstrom.Workload {
	if nodes, ok := s.cfg.Fleet.(asker); ok {
		return nodes.Workload()
	}
	return ""
}

// askNode is Send for a workload that has no broadcasts: it makes one request, and the answer is all there is to tell.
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
