package simfleet

import (
	"hearsay/internal/core/read/group"
	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/sim"
)

// membership is the member of a consumer group that the lab has at one run of a peer.
type membership struct {
	*sim.Member
	number  int
	run     int // the peer's run number; 0 if there is no member
	handled int
}

// work implements Read for a member of a consumer group.
func (p *place) work(c *fleet.Cursor) (*fleet.Batch, error) {
	if p.member.run != p.run || p.member.number != c.Subscription {
		member, err := p.host.Join(group.Options{Name: c.Group, Share: c.Share, Label: "lab"})
		if err != nil {
			return nil, err
		}
		if p.member.run == p.run {
			p.member.Leave()
		}
		p.member = membership{Member: member, number: c.Subscription, run: p.run}
	}
	messages, state := p.member.Work(c.Handled - p.member.handled)
	p.member.handled = c.Handled
	if state.Err != nil {
		return &fleet.Batch{Ended: state.Err.Error()}, nil
	}
	jobs := &fleet.Batch{Admitted: state.Admitted, Missed: state.Lost.Missed, Gaps: state.Lost.Gaps}
	for _, m := range messages {
		jobs.Messages = append(jobs.Messages, *message(m))
	}
	return jobs, nil
}
