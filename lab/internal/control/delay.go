package control

import (
	"context"
	"fmt"
	"slices"
	"time"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/watch"
)

// lateWithin is how long the lab waits for a delayed peer's message, in addition to the injected delay.
const lateWithin = 3 * time.Second

// delay is the result of measuring an injected delay with a probe message.
type delay struct {
	by      quantity.Spread // the requested delay
	sender  string          // the name of the delayed peer; empty if no probe could be sent to another peer
	firstMS float64         // time until the first other peer received the probe; negative after a timeout
}

// measureDelay publishes a probe message at a delayed peer, and measures how soon the first other peer receives it.
func (s *Server) measureDelay(ctx context.Context, f fleet.Fault) delay {
	d := delay{by: f.By, firstMS: -1}
	peers := s.cfg.Fleet.Peers()
	i := slices.IndexFunc(peers, func(p fleet.Peer) bool { return p.Answers() == nil && slices.Contains(f.Peers, p.Number) })
	if i < 0 || f.By.Mean == 0 {
		return d
	}
	id := s.publishProbe(ctx, peers[i].Number)
	ctx, cancel := s.withFleetTimeout(ctx, d.limit())
	defer cancel()
	alone := false
	// After a timeout firstMS is still negative.
	_ = s.cfg.Watch.Until(ctx, func(m *watch.Model) bool {
		alone = id == "" || m.Running() < 2
		account, err := m.Account(id)
		if err != nil || len(account.Tree) < 2 {
			return alone
		}
		d.firstMS = account.Tree[1].AtMS
		// A receiver may report first. Its estimate of the publication time excludes the time on the wire, which is the delay.
		return alone || d.firstMS >= 0 && !account.MissingSpans.Estimated
	})
	if !alone {
		d.sender = peers[i].Name
	}
	return d
}

func (d delay) limit() time.Duration { return d.by.Mean + d.by.By + lateWithin }

// proven reports whether the probe arrived, and took at least half of the smallest requested delay. It also returns true if
// the delay could not be measured.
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
	return fmt.Sprintf("a message of %s reached its nearest receiver after %s", d.sender, quantity.Millis(d.firstMS))
}
