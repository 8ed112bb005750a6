package group

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/log/journaltest"
	"hearsay/internal/core/member/presence"
	"hearsay/internal/core/send/outbox"
	"hearsay/internal/core/wire"
)

// site is two peers whose link can be cut. Time passes from deadline to deadline, so a wake-up that a Peer forgets is missed.
type site struct {
	t        *testing.T
	now      time.Time
	machines [2]*machine
	isCut    bool
	version  uint64 // of the last value
}

// machine is the shell of one Peer.
type machine struct {
	*Peer
	site     *site
	log      *journaltest.Peer
	self     *journaltest.Publisher
	presence *presence.State
	posts    []outbox.Post // the values that this turn has set
	sets     int           // how many all turns have set
	refusal  error         // what Set answers
	muted    bool          // its values stay out of the log, as transient ones do
	loading  bool          // it lacks the values of the mesh
	unsynced bool          // its disk does not sync
	isOld    bool          // it has no members, and answers no inquiry, like an earlier release
	reports  []Report

	tend func(now time.Time) (wrote bool) // Peer.Tend, unless a test wraps it
}

func newSite(t *testing.T) (s *site, a, b *machine) { return newSiteWithLogs(t, [2]int{}) }

// newSiteWithLogs gives each machine a log of the given number of bytes. Zero means no limit.
func newSiteWithLogs(t *testing.T, bytes [2]int) (s *site, a, b *machine) {
	s = &site{t: t, now: noon}
	for i := range s.machines {
		m := &machine{site: s, log: journaltest.Start(journaltest.Config{Memory: bytes[i]}, noon), self: journaltest.NewPublisher(i)}
		m.presence = presence.New(m.self.ID, m.self.Name, noon)
		m.presence.Linked(noon, true)
		m.Peer = NewPeer(Config{
			Self: m.self.ID, Name: m.self.Name, Log: m.log.Log, Presence: m.presence, Retain: journaltest.Retain,
			HasValues: func() bool { return !m.loading },
			HasSynced: func(uint64) bool { return !m.unsynced },
			Set:       m.set,
			Report:    func(r Report) { m.reports = append(m.reports, r) },
		})
		m.tend = m.Tend
		s.machines[i] = m
	}
	s.wait(10 * time.Second)
	return s, s.machines[0], s.machines[1]
}

func (m *machine) set(_ time.Time, post *outbox.Post) error {
	if m.refusal != nil {
		return m.refusal
	}
	if m.sets++; !m.muted {
		m.posts = append(m.posts, *post)
	}
	return nil
}

// publish adds a message whose text is exactly the given one.
func (m *machine) publish(head wire.Head, text string) {
	seq := m.self.Publish(journaltest.Message{Published: m.site.now, Head: head})
	m.self.Message(seq).Text = text
	m.log.Receive(m.self, seq)
}

// send publishes jobs.
func (m *machine) send(texts ...string) {
	for _, text := range texts {
		m.publish(wire.Head{Topic: "jobs"}, text)
	}
	m.site.settle()
}

// turn reports whether it has published anything.
func (m *machine) turn(other *machine) (published bool) {
	s := m.site
	for !s.isCut && m.log.Origin(other.self).Upto < other.self.Last() {
		m.log.Receive(other.self, m.log.Origin(other.self).Upto+1)
	}
	m.presence.Want(s.now, m.Active())
	m.presence.Advance(s.now, func(said presence.Message) bool {
		if !s.isCut {
			other.presence.Receive(s.now, m.self.ID, m.self.Name, said.Text, said.TTL)
		}
		published = true
		return true
	})
	m.See(m.presence.Changes())
	if !m.isOld {
		published = m.tend(s.now) || published
	}
	for _, post := range m.posts {
		s.version++
		m.publish(wire.Head{Topic: post.Topic, Version: s.version, Hidden: true, Headers: post.Headers}, string(post.Text))
	}
	m.posts = nil
	return published
}

// settle takes turns until none has anything to publish.
func (s *site) settle() {
	a, b := s.machines[0], s.machines[1]
	for turns := 0; ; turns++ {
		first := a.turn(b)
		if second := b.turn(a); !first && !second && !isDue(a.Deadline(), s.now) && !isDue(b.Deadline(), s.now) {
			return
		}
		if turns == 1000 {
			s.t.Fatalf("the turns at %v do not end", s.now.Sub(noon))
		}
	}
}

func isDue(deadline, now time.Time) bool { return !deadline.IsZero() && !deadline.After(now) }

func (s *site) wait(d time.Duration) {
	s.settle()
	for end := s.now.Add(d); s.now.Before(end); s.settle() {
		next := end
		for _, m := range s.machines {
			for _, at := range []time.Time{m.Deadline(), m.presence.Deadline()} {
				if at.After(s.now) && at.Before(next) {
					next = at
				}
			}
		}
		for _, m := range s.machines {
			m.log.Wait(next.Sub(s.now))
		}
		s.now = next
	}
}

// records lists the group as a machine's table has it.
func (m *machine) records() []Summary { return List(m.values(), m.presence.Tokens()) }

func (m *machine) values() []journal.Message {
	r := m.log.Tail(true)
	filter, _ := wire.ParseFilter(Prefix + "#") // it is one
	m.log.Select(&r, []wire.Filter{filter}, true)
	return m.log.Read(&r, nil, 1000)
}

// worker is the program of a member.
type worker struct {
	*Member
	site    *site
	changes int
}

// join has a member join the group "g", and waits for a second.
func (m *machine) join(o Options) *worker {
	m.site.t.Helper()
	w := &worker{site: m.site}
	o.Name = "g"
	var err error
	if w.Member, err = m.Join(m.site.now, o, func() { w.changes++ }); err != nil {
		m.site.t.Fatal(err)
	}
	m.site.wait(time.Second)
	return w
}

func (w *worker) take() (texts []string) {
	for _, m := range w.Take(w.site.now, []journal.Message(nil)) {
		texts = append(texts, string(m.Text))
	}
	w.site.settle()
	return texts
}

func (w *worker) confirm(count int) {
	w.Confirm(w.site.now, count)
	w.site.settle()
}

// work takes and confirms all that it can get now.
func (w *worker) work() (texts []string) {
	for batch := w.take(); len(batch) > 0; batch = w.take() {
		texts = append(texts, batch...)
		w.confirm(len(batch))
	}
	return texts
}

func (w *worker) leave() {
	w.Leave()
	w.site.wait(time.Second)
}

func (s *site) want(got []string, want ...string) {
	s.t.Helper()
	if !slices.Equal(got, want) {
		s.t.Fatalf("at %v a member got %.20q, want %.20q", s.now.Sub(noon), got, want)
	}
}

func numbered(count int) (texts []string) {
	for i := range count {
		texts = append(texts, fmt.Sprintf("%04d", i))
	}
	return texts
}
