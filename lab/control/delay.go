package control

import (
	"context"
	"fmt"
	"slices"
	"time"

	"hearsay/lab/fleet"
	"hearsay/lab/quantity"
	"hearsay/lab/watch"
)

// lateWithin is how long a message of a delayed peer may take beyond its delay.
const lateWithin = 3 * time.Second

// delay is how a message of a delayed peer fared.
type delay struct {
	by      quantity.Spread // as it was asked for
	sender  string          // empty if no message could be sent from one peer to another
	firstMS float64         // until the first other peer had the message; negative if none had it in time
}

// measureDelay has a delayed peer send a message, and measures how soon the first other peer receives it.
func (s *Server) measureDelay(ctx context.Context, f fleet.Fault) delay {
	d := delay{by: f.By, firstMS: -1}
	peers := s.cfg.Fleet.Peers()
	i := slices.IndexFunc(peers, func(p fleet.Peer) bool { return p.Answers() == nil && slices.Contains(f.Peers, p.Number) })
	if i < 0 || f.By.Mean == 0 {
		return d
	}
	id := s.ask(ctx, peers[i].Number)
	ctx, cancel := s.within(ctx, d.limit())
	defer cancel()
	alone := false
	// After a timeout firstMS is still negative.
	_ = s.cfg.Watch.Until(ctx, func(m *watch.Model) bool {
		alone = id == "" || m.Running() < 2
		account, err := m.Account(id)
		if err == nil && len(account.Tree) > 1 {
			d.firstMS = account.Tree[1].AtMS
		}
		return alone || d.firstMS >= 0
	})
	if !alone {
		d.sender = peers[i].Name
	}
	return d
}

func (d delay) limit() time.Duration { return d.by.Mean + d.by.By + lateWithin }

// proven reports whether the message came, and late. A delay that could not be measured passes.
func (d delay) proven() bool {
	return d.sender == "" || d.firstMS >= 0 && d.firstMS >= quantity.MS(d.by.Mean-d.by.By)/2
}

func (d delay) String() string {
	switch {
	case d.sender == "":
		return ""
	case d.firstMS < 0:
		return fmt.Sprintf("no peer had received a message of %s %v later", d.sender, d.limit())
	}
	return fmt.Sprintf("the first peer received a message of %s after %s", d.sender, quantity.Millis(d.firstMS))
}
