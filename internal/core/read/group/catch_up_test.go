package group

import (
	"testing"
	"time"

	"hearsay/internal/core/log/journaltest"
	"hearsay/internal/core/member/roll"
	"hearsay/internal/core/wire"
)

// catchUpFor lets time pass while old messages arrive at a machine, one each second.
func (m *machine) catchUpFor(d time.Duration, backlog *journaltest.Publisher) {
	for range d / time.Second {
		seq := backlog.Publish(journaltest.Message{Published: noon, Head: wire.Head{Topic: "readings"}})
		m.log.Receive(backlog, seq)
		m.site.wait(time.Second)
	}
}

// learnRecord gives a machine a record of the roster about the machine named, as written by writer.
func (m *machine) learnRecord(name string, writer *journaltest.Publisher, text []byte) {
	seq := writer.Publish(journaltest.Message{Published: m.site.now, Head: wire.Head{Topic: roll.Topic(name), Version: 1, Hidden: true}})
	writer.Message(seq).Text = string(text)
	m.log.Receive(writer, seq)
}

var jobsAlone = Options{Topics: []string{"jobs"}, Share: true}

func TestDuringACatchUpAMemberStandsByOnlyWhileAnotherMayWork(t *testing.T) {
	third := func() *journaltest.Publisher { return journaltest.NewPublisher(3) }
	for name, c := range map[string]struct {
		event func(here, there *machine, other *worker)
		works bool
	}{
		"the other works":     {func(_, _ *machine, _ *worker) {}, false},
		"the other is silent": {func(here, _ *machine, _ *worker) { here.site.isCut = true }, false},
		"the other leaves":    {func(_, _ *machine, other *worker) { other.Leave() }, true},
		"its silent machine is on the roster": {func(here, there *machine, _ *worker) {
			here.site.isCut = true
			here.learnRecord(there.self.Name, there.self, roll.Record{}.Text())
		}, false},
		"its machine is missing": {func(here, there *machine, _ *worker) {
			here.site.isCut = true
			here.learnRecord(there.self.Name, there.self, roll.Record{AwayMS: 1}.Text())
		}, true},
		"its machine has stopped": {func(here, there *machine, _ *worker) {
			here.site.isCut = true
			here.learnRecord(there.self.Name, there.self, nil)
		}, true},
		"its machine has restarted": {func(here, there *machine, _ *worker) {
			here.site.isCut = true
			here.learnRecord(there.self.Name, third(), roll.Record{}.Text())
		}, true},
	} {
		s, here, there := newSite(t)
		backlog := journaltest.NewPublisher(2)
		other := there.join(jobsAlone)
		here.catchUpFor(time.Second, backlog)
		w := here.join(jobsAlone)
		here.catchUpFor(2*time.Second, backlog)
		c.event(here, there, other)
		here.catchUpFor(15*time.Second, backlog)
		if w.State().Working != c.works {
			t.Errorf("if %s, the member is %+v", name, w.State())
		}
		if s.wait(10 * time.Second); !w.State().Working {
			t.Errorf("if %s, the member is %+v after the catch-up", name, w.State())
		}
	}
}

func TestDuringACatchUpAMemberReplacesOneAtItsOwnPeer(t *testing.T) {
	s, here, _ := newSite(t)
	backlog := journaltest.NewPublisher(2)
	here.catchUpFor(time.Second, backlog)
	old := here.join(jobsAlone)
	here.catchUpFor(time.Second, backlog)
	w := here.join(jobsAlone)
	here.catchUpFor(time.Second, backlog)
	old.leave()
	here.send("job")
	s.want(w.work(), "job")
}
