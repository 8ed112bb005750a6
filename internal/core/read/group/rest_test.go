package group

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/log/journaltest"
	"hearsay/internal/core/send/outbox"
	"hearsay/internal/core/wire"
)

// story is a site with several groups, at which random things happen. It writes down what each turn does.
type story struct {
	*site
	random  *rand.Rand
	workers []*worker
	lines   []string
	rested  int // how often a group has rested after a turn
}

const storyGroups = 5

func tellStory(t *testing.T, seed uint64, mayRest bool) *story {
	site, _, _ := newSiteWithLogs(t, [2]int{smallLog, largeLog})
	s := &story{site: site, random: rand.New(rand.NewPCG(seed, 0))}
	for _, m := range s.machines {
		m.attachLane()
		m.tend = func(now time.Time) bool { return s.tend(m, now, mayRest) }
	}
	for range 200 {
		m := s.machines[s.random.IntN(2)]
		switch n := s.random.IntN(10); {
		case n == 0 || len(s.workers) < storyGroups:
			s.join(m)
		case n < 5:
			s.work(s.workers[s.random.IntN(len(s.workers))])
		default:
			s.disturb(m)
		}
		s.wait(pick(s, 0, 0, time.Millisecond, 70*time.Millisecond, 700*time.Millisecond, 3*time.Second))
	}
	s.wait(5 * time.Second)
	for _, m := range s.machines {
		m.Stop(s.now, ErrLeft)
		s.note("%s stops, and sets %v", m.self.Name, m.posts)
	}
	return s
}

func pick[T any](s *story, choices ...T) T { return choices[s.random.IntN(len(choices))] }

func (s *story) note(format string, args ...any) {
	s.lines = append(s.lines, fmt.Sprint(s.now.Sub(noon), " ")+fmt.Sprintf(format, args...))
}

func (s *story) tend(m *machine, now time.Time, mayRest bool) (wrote bool) {
	for _, key := range slices.Sorted(maps.Keys(m.groups)) {
		if !mayRest {
			m.groups[key].wake()
		}
	}
	wrote = m.Tend(now)
	s.rested += len(m.groups) - len(m.agenda.awake)
	// The order among groups has no meaning.
	slices.SortStableFunc(m.posts, func(a, b outbox.Post) int { return strings.Compare(keyOf(a.Topic), keyOf(b.Topic)) })
	for _, post := range m.posts {
		s.note("%s sets %s to %s", m.self.Name, post.Topic, post.Text)
	}
	s.note("%s wrote: %t, has %d reports, and is due at %v", m.self.Name, wrote, len(m.reports), m.Deadline())
	return wrote
}

func (s *story) join(m *machine) {
	number := s.random.IntN(storyGroups)
	own := fmt.Sprint("jobs/", number)
	options := Options{
		Name: own, Topics: pick(s, []string{own}, []string{own}, []string{own, "jobs/0"}), Share: number%2 == 0, Temporary: number == 1,
		Window: pick(s, 1, 3, 0), Patience: pick(s, 4*time.Second, time.Hour, time.Hour), StandBy: pick(s, 0, 0, 5*time.Second),
	}
	if number == 3 {
		options.Topics = nil // Only such a group gets the transient messages, which have no topic.
	}
	w := &worker{site: s.site}
	var err error
	w.Member, err = m.Join(s.now, options, func() { w.changes++ })
	if err != nil {
		s.t.Fatal(err)
	}
	s.workers = append(s.workers, w)
}

func (s *story) work(w *worker) {
	switch s.random.IntN(12) {
	case 0:
		w.Leave()
	case 1:
		w.Crash(1)
	case 2:
		w.Alive(s.now)
	case 3:
		s.note("attempt %d", w.Attempt(s.now))
	case 4:
		w.Attempt(s.now)
		s.wait(2 * saveEvery)
		w.Withdraw()
	case 5:
		w.NoteError(pick(s, "", "no paper"))
	case 6, 7:
		w.Confirm(s.now, pick(s, 1, 100))
	default:
		s.note("%s takes %.20q", w.token.ID, w.take())
	}
}

func (s *story) disturb(m *machine) {
	switch s.random.IntN(30) {
	case 0:
		s.isCut = true
	case 1, 2, 3:
		s.isCut = false
	case 4:
		m.refusal = outbox.ErrBusy
		s.wait(time.Second)
		m.refusal = nil
	case 5:
		m.flood(smallLog)
	case 6, 7, 8, 9:
		m.sendTransient(fmt.Sprint("transient ", len(s.lines)))
	default:
		head := wire.Head{Topic: fmt.Sprint("jobs/", s.random.IntN(storyGroups)), TTL: pick(s, 0, 0, time.Second)}
		for i := range pick(s, 1, 5) {
			m.publish(head, fmt.Sprint(len(s.lines), "-", i))
		}
	}
}

// wait lets time pass, and then writes down the members.
func (s *story) wait(d time.Duration) {
	s.site.wait(d)
	for _, w := range s.workers {
		s.note("member %+v is %+v after %d changes", w.token, w.State(), w.changes)
	}
	s.workers = slices.DeleteFunc(s.workers, func(w *worker) bool { return w.gone })
	for _, m := range s.machines {
		for key, present := range rosters(m.presence.Tokens()) {
			if g := m.groups[key]; g != nil && !slices.Equal(g.roster, present) {
				s.t.Fatalf("%s has the roster %+v, want %+v", m.self.Name, g.roster, present)
			}
		}
	}
}

func TestGroupsThatRestDoTheSameAsGroupsThatAreTendedInEveryTurn(t *testing.T) {
	for seed := range uint64(8) {
		got, want := tellStory(t, seed, true), tellStory(t, seed, false)
		for i := range min(len(got.lines), len(want.lines)) {
			if got.lines[i] != want.lines[i] {
				t.Fatalf("seed %d, line %d:\n got %s\nwant %s", seed, i, got.lines[i], want.lines[i])
			}
		}
		if len(got.lines) != len(want.lines) || got.rested == 0 || want.rested > 0 {
			t.Errorf("seed %d: %d lines with %d rests, and %d lines with %d", seed, len(got.lines), got.rested, len(want.lines), want.rested)
		}
	}
}

func TestAJobWakesOnlyItsOwnGroup(t *testing.T) {
	s, a, _ := newSite(t)
	var members []*Member
	for _, name := range numbered(20) {
		m, err := a.Join(s.now, Options{Name: name, Topics: []string{name}, Share: true}, func() {})
		if err != nil {
			t.Fatal(err)
		}
		members = append(members, m)
	}
	s.wait(5 * time.Second)
	m := members[7]
	a.publish(wire.Head{Topic: m.options.Name}, "job")
	a.Tend(s.now)
	if !m.State().Ready || !slices.Equal(a.agenda.awake, []*group{m.group}) {
		t.Errorf("the member is %+v, and %d groups are awake", m.State(), len(a.agenda.awake))
	}
}

func TestALossWakesAGroupAlthoughNoJobFollows(t *testing.T) {
	s, a, _ := newSiteWithLogs(t, [2]int{smallLog, smallLog})
	w := a.join(jobsOnly)
	s.wait(5 * time.Second)
	a.publish(wire.Head{Topic: "jobs"}, "evicted before the next turn")
	for range 64 {
		a.publish(wire.Head{Topic: "camera"}, strings.Repeat("x", smallLog/32))
	}
	a.Tend(s.now)
	if w.State().Lost.Missed == 0 {
		t.Errorf("the member is %+v", w.State())
	}
}

func TestAPausedMemberResumesInTheTurnInWhichTheOtherMachineIsFoundStopped(t *testing.T) {
	s, here, there := newSite(t)
	backlog := journaltest.NewPublisher(2)
	there.join(jobsAlone)
	here.catchUpFor(time.Second, backlog)
	w := here.join(jobsAlone)
	s.isCut = true
	here.catchUpFor(time.Minute, backlog)
	s.settle() // A group stays awake for one turn after its deadline.
	wasPaused := w.token.Paused
	here.learnRecord(there.self.Name, there.self, nil)
	here.Tend(s.now)
	if !wasPaused || !w.token.Active {
		t.Errorf("the member was paused: %t, and has the token %+v", wasPaused, w.token)
	}
}
