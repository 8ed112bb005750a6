package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"hearsay/lab/internal/fleet"
	"hearsay/lab/rivals/plain"
)

// outage is a scenario that kills machines while all of them publish, and then restarts them. Each machine has a data folder
// that survives the restart. After the restart, its program reads all messages that its messaging system still has.
type outage struct {
	name  string
	title string
	steps string
	// scaled shortens the retention time to keptShort for systems that keep messages in memory. Systems with a disk keep their
	// messages for the whole run.
	scaled bool
	// atStake reports whether a restarted machine should receive a message. The argument down says whether the machine was
	// down when the message was acknowledged. The argument before says whether the message was acknowledged before the kill.
	atStake func(before, down bool) bool
}

var outages = []outage{
	{
		name: "blackout", title: "all six are killed at once",
		steps:   "  - sleep: 10s\n  - blackout: all\n",
		atStake: func(before, _ bool) bool { return before },
	},
	{
		name: "away", title: "one is away for longer than memory covers", scaled: true,
		steps:   fmt.Sprintf("  - kill: 3\n  - sleep: %v\n  - start: 3\n", 3*keptShort),
		atStake: func(_, down bool) bool { return down },
	},
}

// returnFor is how long the machines get to recover after their restart. It allows for JetStream's leader elections and Serf's
// state exchange.
const returnFor = time.Minute

func (o outage) story() string {
	return fmt.Sprintf(`
name: Of six machines, %s
peers: 6
data: true
steps:
  - sleep: %v
  - send: {from: all, rate: 12/s}
  - sleep: 10s
%s  - sleep: %v
expect:
  - unexpected: 0
`, o.title, findFor, o.steps, returnFor)
}

// run runs one system through the outage.
func (o outage) run(ctx context.Context, s system) outcome {
	image := s.image()
	if o.scaled && !s.saves {
		image = s.short()
	}
	l := newLedger(o)
	if _, err := play(ctx, s.name+"-"+o.name, o.story(), image, l.event); err != nil {
		return outcome{err: err}
	}
	return l.outcome()
}

// ledger records which acknowledged messages the restarted machines should receive, and which they do receive.
type ledger struct {
	outage   outage
	mu       sync.Mutex
	down     map[int]bool
	returned map[int]bool
	owed     map[delivery]bool
	made     map[delivery]int // how often each delivery was made, at restarted machines only
	fresh    map[string]bool  // whether each message was published after a restart
}

// delivery identifies the delivery of one message to one peer.
type delivery struct {
	id   string
	peer int
}

func newLedger(o outage) *ledger {
	return &ledger{
		outage: o, down: map[int]bool{}, returned: map[int]bool{},
		owed: map[delivery]bool{}, made: map[delivery]int{}, fresh: map[string]bool{},
	}
}

func (l *ledger) event(e fleet.Event) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch e.Kind {
	case fleet.Ended:
		l.down[e.Peer] = true
	case fleet.Started:
		if l.down[e.Peer] {
			l.returned[e.Peer] = true
		}
		l.down[e.Peer] = false
	case fleet.Said:
		l.fresh[e.Message.ID] = len(l.returned) > 0
	case fleet.Saved:
		for peer := 1; peer <= plain.Peers; peer++ {
			if peer != e.Peer && !l.returned[peer] && !l.fresh[e.Message.ID] && l.outage.atStake(e.Run == 1, l.down[peer]) {
				l.owed[delivery{e.Message.ID, peer}] = true
			}
		}
	case fleet.Delivered:
		if e.Run > 1 { // use the run number, because a program's output may arrive before its start event
			l.made[delivery{e.Message.ID, e.Peer}]++
		}
	}
}

// outcome returns the result of the run. The result is an error unless every restarted machine received new messages.
// Otherwise a broken program would look like a system that loses all messages.
func (l *ledger) outcome() outcome {
	l.mu.Lock()
	defer l.mu.Unlock()
	o := outcome{owed: len(l.owed), late: -1, fresh: -1}
	if o.owed == 0 || len(l.returned) == 0 {
		return outcome{err: errors.New("no message was acknowledged, or no machine has returned")}
	}
	works := map[int]bool{}
	for d, times := range l.made {
		works[d.peer] = works[d.peer] || l.fresh[d.id]
		o.repeated += times - 1
	}
	for peer := range l.returned {
		if !works[peer] {
			return outcome{err: fmt.Errorf("peer-%d got no new message after its return", peer)}
		}
	}
	for d := range l.owed {
		if l.made[d] == 0 {
			o.lost++
		}
	}
	return o
}

// writeOutages writes a Markdown table with the share of messages that each system lost in each outage.
func (c choice) writeOutages(ctx context.Context, w io.Writer, rows [][]outcome) {
	lines := []string{"\n| Lost when |", "|---|"}
	for _, o := range c.outages {
		lines[0] += " " + o.title + " |"
		lines[1] += "--:|"
	}
	for i, s := range c.systems {
		line := "| " + s.title + s.version(ctx) + " |"
		for _, o := range rows[i] {
			line += " " + o.lostShare() + " |"
		}
		lines = append(lines, line)
	}
	_, _ = fmt.Fprintln(w, strings.Join(lines, "\n")) // there is nowhere to report a write error
}
