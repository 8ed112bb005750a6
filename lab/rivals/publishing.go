package main

import (
	"context"
	"fmt"
	"io"
	"math"
	"strings"
	"sync"
	"time"

	"hearsay/lab/fleet"
	"hearsay/lab/rivals/plain"
)

// edge is left out at both ends of a cut. The lab knows its times only roughly, and a message of the last moment has had no
// time for its acknowledgement.
const edge = time.Second

// attempt is a message that a program was given to publish.
type attempt struct {
	peer         int
	at           time.Time
	acknowledged time.Time // when the system's call returned without an error; zero if it has not
}

// attempts keeps all attempts of a run. The programs log their acknowledgements: see package plain.
type attempts struct {
	mu     sync.Mutex
	byLine map[string]attempt // by what others print
}

func newAttempts() *attempts { return &attempts{byLine: map[string]attempt{}} }

// event takes an attempt and its acknowledgement in either order.
func (a *attempts) event(e fleet.Event) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if e.Kind == fleet.Said {
		line := e.Message.Name + ": " + e.Message.Text
		a.byLine[line] = attempt{peer: e.Peer, at: e.At, acknowledged: a.byLine[line].acknowledged}
	}
	if line, ok := strings.CutPrefix(e.Reason, "accepted "); ok && e.Kind == fleet.Log {
		m := a.byLine[line]
		m.acknowledged = e.At
		a.byLine[line] = m
	}
}

// half is what the machines on one side of a cut could publish while it lasted.
type half struct {
	attempted    int
	acknowledged int           // before the cut ended
	longestWait  time.Duration // for an acknowledgement, also one after the cut; negative if one never came
}

// during sums up the attempts of a cut, for machines 1 to 3 and for machines 4 to 6.
func (a *attempts) during(began, ended time.Time) (halves [2]half) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, m := range a.byLine {
		if m.at.Before(began.Add(edge)) || m.at.After(ended.Add(-edge)) {
			continue
		}
		halves[(m.peer-1)/(plain.Peers/2)].add(m, ended)
	}
	return halves
}

func (h *half) add(m attempt, ended time.Time) {
	h.attempted++
	if m.acknowledged.IsZero() {
		h.longestWait = -1
		return
	}
	if m.acknowledged.Before(ended) {
		h.acknowledged++
	}
	if h.longestWait >= 0 {
		h.longestWait = max(h.longestWait, m.acknowledged.Sub(m.at))
	}
}

// String is the share that was acknowledged. It is rounded down, so that 100 % means all.
func (h half) String() string {
	if h.attempted == 0 {
		return "?"
	}
	return fmt.Sprintf("%.0f %%", math.Floor(100*float64(h.acknowledged)/float64(h.attempted)))
}

func (h half) wait() string {
	if h.attempted == 0 {
		return "?"
	}
	return seconds(h.longestWait)
}

// writePublishing writes what each half could publish during each cut, and its longest wait in the cut that is pictured, as Markdown.
func (c choice) writePublishing(ctx context.Context, w io.Writer, rows [][]outcome) {
	lines := []string{"\n| Acknowledged during a cut of (machines 1 to 3; 4 to 6) |", "|---|"}
	for _, cut := range c.cuts {
		lines[0] += " " + cut.title + " |"
		lines[1] += "--:|"
	}
	lines[0] += " longest wait |"
	lines[1] += "--:|"
	for i, s := range c.systems {
		line := "| " + s.title + s.version(ctx) + " |"
		for k, o := range rows[i] {
			if c.cuts[k].short && !s.expires {
				line += " – |"
				continue
			}
			line += fmt.Sprintf(" %v; %v |", o.halves[0], o.halves[1])
		}
		pictured := rows[i][c.pictured()].halves
		lines = append(lines, line+fmt.Sprintf(" %s; %s |", pictured[0].wait(), pictured[1].wait()))
	}
	_, _ = fmt.Fprintln(w, strings.Join(lines, "\n")) // there is nowhere else to say it
}
