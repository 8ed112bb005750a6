package main

import (
	"context"
	"fmt"
	"io"
	"math"
	"strings"
	"sync"
	"time"

	"hearsay/lab/internal/fleet"
	"hearsay/lab/rivals/plain"
)

// edge is the time that is ignored at the start and at the end of a partition. The lab knows those times only roughly, and a
// message published at the last moment has had no time to be acknowledged.
const edge = time.Second

// attempt is a message that the lab asked a program to publish.
type attempt struct {
	peer         int
	at           time.Time
	acknowledged time.Time // when the system's call returned without an error; zero if it has not
}

// attempts records all publish attempts of a run. The programs log their acknowledgements: see package plain.
type attempts struct {
	mu     sync.Mutex
	byLine map[string]attempt // keyed by the line that receivers print for the message
}

func newAttempts() *attempts { return &attempts{byLine: map[string]attempt{}} }

// event records an attempt or its acknowledgement. They may arrive in either order.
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

// half counts what the machines on one side of a partition could publish while the partition lasted.
type half struct {
	attempted    int
	acknowledged int // attempts that were acknowledged before the partition ended
	// longestWait is the longest wait for an acknowledgement, including acknowledgements after the partition. It is negative
	// if an attempt was never acknowledged.
	longestWait time.Duration
}

// during sums up the attempts during a partition, separately for machines 1 to 3 and for machines 4 to 6.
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

// writePublishing writes a Markdown table of what each half could publish during each partition. The last column is the
// longest wait in the partition that the chart shows.
func (c choice) writePublishing(ctx context.Context, w io.Writer, rows [][]outcome) {
	lines := []string{"\n| Share of messages acknowledged during a partition, by its length (machines 1 to 3; machines 4 to 6) |", "|---|"}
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
	_, _ = fmt.Fprintln(w, strings.Join(lines, "\n")) // there is nowhere to report a write error
}
