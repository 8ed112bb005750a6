// Package news writes the lab's log. The log has a line for each join, loss and heal that the lab did not cause itself. After
// such changes, it has one summary line once the mesh is stable. Faults that the lab injects are reported by the commands
// instead. The package has no clock, and only reads the watch.Model.
package news

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/control"
	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/watch"
)

const (
	// gatherFor is how long the report of a lost peer is delayed, so that similar losses can share one line.
	gatherFor = 500 * time.Millisecond
	// reportFor is how long the summary line is delayed after an injected fault, so that a churn causes only one such line.
	reportFor = 3 * time.Second
	// meshWithin is how long the peers may take to form a mesh before the log says what is wrong.
	meshWithin = time.Minute
)

// Log tracks which lines have been written. Set its exported fields before the first call of Look.
type Log struct {
	Page   string // the URL of the lab's web page
	Jaeger string // the URL of Jaeger's web page; may be empty
	// TracePage is the URL of the lab's own copy of Jaeger's page, which shows the traces if Jaeger is empty.
	TracePage string
	// RestFor is how long the set of peers must stay unchanged before the summary line is written. It is needed because other
	// tools start their peers one at a time.
	RestFor time.Duration

	runs     map[int]watch.PeerView // each peer as it was last seen alive
	starting map[int]bool           // peers that the lab has begun to start
	caughtUp map[int]int            // the last run of each peer whose catch-up has its line
	seen     int                    // the number of the last fault that was examined
	faults   []pendingFault         // observed faults whose recovery has not been reported yet
	changed  time.Time              // when a peer last joined or left
	current  bool                   // nothing has changed since the last summary line
	shape    string                 // the description of the mesh in the last summary line
	didAt    time.Time              // when the lab last injected a fault
	overdue  bool                   // the log has reported that the peers have not formed a mesh
}

type pendingFault struct {
	number   int
	seenAt   time.Time
	reported []int // the peers whose loss or return has its line
	lines    int   // how many lines have reported those peers
}

// Look returns the log lines that are new since the last call.
func (l *Log) Look(now time.Time, m *watch.Model) []string {
	if l.runs == nil {
		l.runs = map[int]watch.PeerView{}
		l.starting = map[int]bool{}
		l.caughtUp = map[int]int{}
		l.changed = now
	}
	state := m.Topology()
	l.findFaults(now, m)
	l.findStarts(now, state.Peers)
	return slices.Concat(l.losses(now, m), l.catchUps(state.Peers), l.rest(now, state))
}

func (l *Log) findFaults(now time.Time, m *watch.Model) {
	// Skip gaps in the numbers, because the model may have forgotten some faults after a long churn.
	for number := l.seen + 1; number <= l.seen+watch.MaxFaults; number++ {
		f := m.FaultNumber(number)
		if f == nil {
			continue
		}
		l.seen = number
		if !f.Observed {
			l.didAt = now
		}
		switch {
		case f.Observed:
			l.faults = append(l.faults, pendingFault{number: number, seenAt: now})
			l.change(now)
		case f.Kind == fleet.Start:
			for _, peer := range f.Peers {
				l.starting[peer] = true
			}
		}
	}
}

func (l *Log) change(now time.Time) {
	l.changed = now
	l.current = false
	l.overdue = false
}

// findStarts delays the summary line while others start peers.
func (l *Log) findStarts(now time.Time, peers []watch.PeerView) {
	for _, p := range peers {
		was := l.runs[p.Number]
		if !p.Alive || p.Visitor || p.Run == was.Run {
			continue
		}
		l.runs[p.Number] = p
		if l.starting[p.Number] {
			delete(l.starting, p.Number)
			continue
		}
		l.change(now)
	}
}

// catchUps reports what restarted peers have fetched, after the lines about their return. A peer that has ended since gets no line.
func (l *Log) catchUps(peers []watch.PeerView) (lines []string) {
	for _, p := range peers {
		pending := slices.ContainsFunc(l.faults, func(f pendingFault) bool {
			return f.lines == 0 || slices.Contains(f.reported, p.Number)
		})
		if !pending && p.Alive && p.CaughtUp != "" && l.caughtUp[p.Number] != p.Run {
			l.caughtUp[p.Number] = p.Run
			lines = append(lines, p.Name+" "+p.CaughtUp)
		}
	}
	return lines
}

// losses reports the peers of each observed fault as the lab learns of them, and later the recovery.
func (l *Log) losses(now time.Time, m *watch.Model) (lines []string) {
	var pending []pendingFault
	for _, p := range l.faults {
		f := m.FaultNumber(p.number)
		if f == nil {
			continue
		}
		if now.Sub(p.seenAt) < gatherFor {
			pending = append(pending, p)
			continue
		}
		fresh := slices.DeleteFunc(slices.Clone(f.Peers), func(n int) bool { return slices.Contains(p.reported, n) })
		if len(fresh) > 0 {
			lines = append(lines, m.FaultTitle(f, fresh))
			p.reported = append(p.reported, fresh...)
			p.lines++
		}
		if m.Gathering(f) || f.Trace != "" && !f.Traced {
			pending = append(pending, p)
			continue
		}
		if p.lines > 1 {
			lines = append(lines, "in all, "+f.Title)
		}
		if f.Traced {
			lines = append(lines, l.recovery(m.FaultSubject(f), f, m.Aftermath(f)))
		}
	}
	l.faults = pending
	return lines
}

// recovery presents the result of a fault. It adds only the names of the fault's peers, and the trace.
func (l *Log) recovery(names string, f *watch.Fault, a watch.Aftermath) string {
	line := cmp.Or(a.String(), "another fault followed")
	switch first, rest, _ := strings.Cut(line, " "); {
	case strings.HasPrefix(line, "healed"), strings.HasPrefix(line, "not healed"):
		line = strings.Replace(line, "healed", "healed without "+names, 1)
	case first == "it" || first == "they":
		line = names + " " + rest
	case strings.HasPrefix(line, names+" "):
	case a.Breaks():
		line = "without " + names + ", " + line
	default:
		line = "with " + names + ", " + line
	}
	if url := control.TraceURL(cmp.Or(l.Jaeger, l.TracePage), f.Trace); url != "" {
		line += ". Trace: " + url
	}
	return line
}

// rest returns the summary line about the mesh, once after each change.
func (l *Log) rest(now time.Time, state *watch.State) []string {
	quiet := now.Sub(l.changed)
	outdated := state.Figures.Meshed && shape(state) != l.shape && now.Sub(l.didAt) >= reportFor
	switch {
	case l.current && !outdated || len(l.faults) > 0 || quiet < l.RestFor:
		return nil
	case state.Figures.Meshed:
		l.current = true
		l.shape = shape(state)
		return []string{l.shape + ". " + l.addresses()}
	case quiet >= meshWithin && !l.overdue:
		l.overdue = true
		return []string{fmt.Sprintf("not meshed after %v: %s", meshWithin, state.Figures.Why)}
	}
	return nil
}

func shape(state *watch.State) string {
	running := 0
	for _, p := range state.Peers {
		if p.Alive && !p.Paused {
			running++
		}
	}
	text := "meshed: " + quantity.Count(running, "peer") + " in one mesh"
	switch f := state.Figures; {
	case f.Peers == 1:
		return "one peer, which waits for others"
	case f.Sides > 1:
		text = fmt.Sprintf("meshed: %d peers on %d sides of a cut", running, f.Sides)
	}
	if paused := state.Figures.Peers - running; paused > 0 {
		text += fmt.Sprintf(", and %d paused", paused)
	}
	return text
}

func (l *Log) addresses() string {
	if l.Jaeger == "" {
		return "Page: " + l.Page
	}
	return "Page: " + l.Page + "   Jaeger: " + l.Jaeger
}
