package sessions

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
)

// bug is a rule that the model leaves out, to see that the check finds that.
type bug string

const (
	latestWins     bug = "the latest record replaces the others"
	noBacklogs     bug = "only the filters are merged"
	forgetRemovals bug = "a record does not say what was removed"
	noBeginning    bug = "a subscription has no beginning"
)

type message struct {
	topic     string
	sent      Second
	due       bool // the client was subscribed, and has not unsubscribed since
	forbidden bool // it had never subscribed
}

// model is one client that connects to peers which each see some of its records. A position is an index of the log.
type model struct {
	bug      bug
	random   *rand.Rand
	now      uint64
	log      []message
	stored   [][]byte
	standing [][]byte        // records that were deleted, which a peer that is cut off still has
	granted  map[string]bool // false after UNSUBSCRIBE
	removed  map[string]bool // at a peer that knew all records
	err      error
}

func (m *model) decode(texts [][]byte) (records []*Record) {
	for _, i := range m.random.Perm(len(texts)) {
		r, err := Decode(texts[i])
		m.err = cmp.Or(m.err, err)
		records = append(records, r)
	}
	return records
}

func (m *model) connect(seesAll bool) *Record {
	var seen [][]byte
	m.stored = slices.DeleteFunc(m.stored, func(text []byte) bool {
		sees := seesAll || m.random.IntN(2) == 0
		if sees {
			seen = append(seen, text)
		}
		return sees
	})
	if len(m.standing) > 0 && m.random.IntN(3) == 0 {
		seen = append(seen, m.standing[m.random.IntN(len(m.standing))])
	}
	m.standing = append(m.standing, seen...)
	records := m.decode(seen)
	if m.bug == latestWins && len(records) > 0 {
		records = []*Record{slices.MaxFunc(records, func(a, b *Record) int { return cmp.Compare(a.Since, b.Since) })}
	}
	early := m.random.IntN(len(records) + 1) // the others come after CONNECT, in any order
	r := cmp.Or(Merge(records[:early], m.now), &Record{Position: fmt.Sprint(len(m.log))})
	r.Since = m.now
	for _, other := range records[early:] {
		r.Absorb(other, m.now)
	}
	if m.bug == noBacklogs {
		r.Backlogs = nil
	}
	if r.Gap {
		m.err = errors.New("the limit of backlogs is met")
	}
	return r
}

func (m *model) change(r *Record, topic string, seesAll bool) {
	i, has := slices.BinarySearchFunc(r.Filters, Filter{Text: topic}, byText)
	unsubscribes := has && m.random.IntN(3) == 0
	m.granted[topic] = !unsubscribes
	m.removed[topic] = unsubscribes && seesAll
	switch {
	case unsubscribes:
		if m.bug != forgetRemovals {
			r.Removed = Remove(r.Removed, Removal{topic, r.Filters[i].Tag})
		}
		r.Filters = slices.Delete(r.Filters, i, i+1)
		r.trimBacklogs()
		for k := range m.log {
			m.log[k].due = m.log[k].due && m.log[k].topic != topic
		}
	case has:
		r.Filters[i].Renew(r.Since, true)
	default:
		r.Filters = slices.Insert(r.Filters, i, Filter{Text: topic, Options: 1, Grant: NewGrant(r.Removed, topic, r.Since, SecondOf(m.now))})
	}
}

// read delivers up to so many messages from each position of a record.
func (m *model) read(r *Record, most int) {
	from := func(position *string, wants func(*message) bool) (drained bool) {
		at, _ := strconv.Atoi(*position)
		for end := min(at+most, len(m.log)); at < end; at++ {
			if next := &m.log[at]; wants(next) && next.forbidden {
				m.err = fmt.Errorf("the client gets %+v", next)
			} else if wants(next) {
				next.due = false
			}
		}
		*position = fmt.Sprint(at)
		return at == len(m.log)
	}
	from(&r.Position, func(next *message) bool {
		return slices.ContainsFunc(r.Filters, func(f Filter) bool {
			return f.Text == next.topic && (!f.Began.Excludes(next.sent) || m.bug == noBeginning)
		})
	})
	for i := range r.Backlogs {
		b := &r.Backlogs[i]
		b.Drained = from(&b.Position, func(next *message) bool {
			return slices.ContainsFunc(b.Spans, func(s Span) bool { return s.Text == next.topic && s.Has(next.sent) })
		})
	}
}

func check(seed uint64, planted bug) error {
	m := &model{bug: planted, random: rand.New(rand.NewPCG(seed, 0)), granted: map[string]bool{}, removed: map[string]bool{}}
	for range 24 {
		m.now += 10e6
		topic := fmt.Sprint(m.random.IntN(3))
		if m.random.IntN(2) == 0 {
			due, ever := m.granted[topic]
			m.log = append(m.log, message{topic, SecondOf(m.now), due, !ever})
			continue
		}
		seesAll := m.random.IntN(4) == 0
		r := m.connect(seesAll)
		for range m.random.IntN(3) {
			m.change(r, topic, seesAll)
		}
		m.read(r, m.random.IntN(4))
		r.Written = m.now
		m.stored = append(m.stored, r.Encode())
	}
	m.now += 10e6
	r := m.connect(true)
	m.read(r, len(m.log))
	for topic, granted := range m.granted {
		if _, has := slices.BinarySearchFunc(r.Filters, Filter{Text: topic}, byText); granted && !has || m.removed[topic] && has {
			return fmt.Errorf("the filter %s is granted: %v, and the session has it: %v", topic, granted, has)
		}
	}
	if i := slices.IndexFunc(m.log, func(next message) bool { return next.due }); i >= 0 {
		return fmt.Errorf("%+v is lost", m.log[i])
	}
	return m.err
}

const modelSeeds = 3000

func TestMergingLosesNoFilterAndNoMessageInAnyOrder(t *testing.T) {
	for seed := range uint64(modelSeeds) {
		if err := check(seed, ""); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
}

func TestTheCheckFindsPlantedBugs(t *testing.T) {
	for _, planted := range []bug{latestWins, noBacklogs, forgetRemovals, noBeginning} {
		var err error
		for seed := uint64(0); err == nil && seed < modelSeeds; seed++ {
			err = check(seed, planted)
		}
		if err == nil {
			t.Errorf("not found: %s", planted)
		}
	}
}
