package lag

import (
	"cmp"
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
)

const (
	// maxActive limits the gauges that count alone at the same time. Each may wait for a page from
	// disk, and the pages of real readers are in the same queue.
	maxActive = 8
	// minShared is the number of MQTT sessions from which they share a pass over the log. That pass
	// reads every message, whereas a single gauge can use the index on disk. The number is a guess.
	minShared = 32
	// maxShared limits the shared passes that are in progress. Further sessions count alone.
	maxShared = 4
	// MaxSessions limits the MQTT sessions whose backlogs are counted, because each count keeps a cursor of 1 KiB or more.
	// Those that have been stopped longest stay unfinished.
	MaxSessions = 16_000
)

// Meter counts the backlogs of all readers in small steps. The caller may stop after any step, and
// the next measurement continues from there. The zero value is ready to use.
type Meter struct {
	gauges      []*Gauge
	measurement uint64 // the number of calls of Begin

	queue  []*Gauge       // gauges that wait for a place in active
	active []*Gauge       // gauges that count alone, in turns
	shared []*sharedCount // the shared passes that are in progress
	turn   int            // selects one of active and shared for the next step
	stalls int            // how many steps in a row had to wait
}

// Begin starts a measurement of the given readers. The times are those of [Renew].
func (m *Meter) Begin(records []Record, reach, now time.Time) {
	m.measurement++
	m.gauges = Renew(m.gauges, records, reach, now)
	m.queue = nil
	m.active = nil
	// Sessions that were counted before need only the end of the log, so they get their own pass.
	var counted, uncounted []*Gauge
	omitOldSessions(m.gauges, MaxSessions)
	for _, g := range m.gauges {
		g.renewedIn = m.measurement
		g.Exact = false
		g.updateLag(now)
		switch {
		case g.shared || g.ended || g.Omitted:
		case !g.MQTT:
			m.queue = append(m.queue, g)
		case g.doneIn > 0:
			counted = append(counted, g)
		default:
			uncounted = append(uncounted, g)
		}
	}
	m.addSessions(counted)
	m.addSessions(uncounted)
	// The oldest counts come first, so that a time limit does not always cut off the same readers.
	slices.SortStableFunc(m.queue, func(a, b *Gauge) int { return cmp.Compare(a.doneIn, b.doneIn) })
}

// omitOldSessions marks all but so many MQTT sessions as omitted, and clears their counts.
// Connected sessions keep their counts, and then those that were saved last.
func omitOldSessions(gauges []*Gauge, most int) {
	sessions := slices.DeleteFunc(slices.Clone(gauges), func(g *Gauge) bool { return !g.MQTT })
	for _, g := range sessions {
		g.Omitted = false
	}
	if len(sessions) <= most {
		return
	}
	order := func(a, b *Gauge) int {
		switch {
		case a.Connected == b.Connected:
			return cmp.Or(b.Saved.Compare(a.Saved), cmp.Compare(a.Name, b.Name))
		case a.Connected:
			return -1
		}
		return 1
	}
	slices.SortFunc(sessions, order)
	for _, g := range sessions[most:] {
		if !g.shared { // A shared pass still uses its cursor.
			*g = Gauge{Record: g.Record, Omitted: true}
		}
	}
}

func (m *Meter) addSessions(gauges []*Gauge) {
	if len(gauges) < minShared || len(m.shared) == maxShared {
		m.queue = append(m.queue, gauges...)
		return
	}
	for _, g := range gauges {
		g.shared = true
	}
	m.shared = append(m.shared, &sharedCount{joining: gauges})
}

// Gauges returns one gauge for each record of the last Begin, in the same order.
func (m *Meter) Gauges() []*Gauge { return m.gauges }

// Done reports whether the measurement is complete.
func (m *Meter) Done() bool { return len(m.queue)+len(m.active)+len(m.shared) == 0 }

// Unfinished returns the number of gauges whose count the measurement has not finished.
func (m *Meter) Unfinished() (count int) {
	for _, g := range m.gauges {
		if !g.ended && g.doneIn != m.measurement {
			count++
		}
	}
	return count
}

// Step does one small piece of work. It returns false if the measurement is complete, or must wait
// for the disk or for backfill.
func (m *Meter) Step(log *journal.Log) bool {
	if m.Done() {
		return false
	}
	for len(m.active) < maxActive && len(m.queue) > 0 {
		m.active = append(m.active, pop(&m.queue))
	}
	tasks := len(m.active) + len(m.shared)
	m.turn = (m.turn + 1) % tasks
	var waits bool
	if m.turn < len(m.active) {
		waits = m.stepAlone(log, m.turn)
	} else {
		waits = m.stepShared(log, m.turn-len(m.active))
	}
	if !waits {
		m.stalls = 0
		return true
	}
	m.stalls = (m.stalls + 1) % tasks
	return m.stalls > 0
}

func (m *Meter) stepAlone(log *journal.Log, i int) (waits bool) {
	g := m.active[i]
	if g.Step(log) {
		g.doneIn = m.measurement
		m.active = slices.Delete(m.active, i, i+1)
		return false
	}
	if g.waits && !g.cursor.HasPage() { // Backfill can take long, so the gauge yields its place.
		m.queue = append(m.queue, g)
		m.active[i] = pop(&m.queue)
	}
	return g.waits
}

func (m *Meter) stepShared(log *journal.Log, i int) (waits bool) {
	released, waits := m.shared[i].step(log)
	if released != nil && released.renewedIn == m.measurement {
		released.shared = false
		// Usually nothing is left to count. At the end of the queue, the gauge would fall behind again.
		m.queue = slices.Insert(m.queue, 0, released)
	}
	if m.shared[i].done() {
		m.shared = slices.Delete(m.shared, i, i+1)
	}
	return waits
}
