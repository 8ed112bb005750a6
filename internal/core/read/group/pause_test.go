package group

import (
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/log/journal"
)

var slowWorker = Options{Share: true, Window: 1, Patience: time.Hour}

// workFor has members do all that they get for a while.
func (s *site) workFor(d time.Duration, workers ...*worker) (done []string) {
	for end := s.now.Add(d); s.now.Before(end); s.wait(time.Second / 10) {
		for _, w := range workers {
			done = append(done, w.work()...)
		}
	}
	return done
}

// slowJob has one of two members take a job, which it does not finish.
func slowJob(t *testing.T) (s *site, slow, other *worker, shard int) {
	s, a, b := newSite(t)
	slow, other = a.join(slowWorker), b.join(slowWorker)
	a.send("slow")
	if !slow.State().Ready {
		slow, other = other, slow
	}
	job := slow.Take(s.now, nil)
	s.settle()
	return s, slow, other, ShardOf(&job[0], SharedShards)
}

// shardOfJob finds the shard of a job that a machine has sent.
func shardOfJob(m *machine, text string) int {
	r := m.log.History(true)
	sent := m.log.Read(&r, nil, 1000)
	return ShardOf(&sent[slices.IndexFunc(sent, func(job journal.Message) bool { return string(job.Text) == text })], SharedShards)
}

func TestOnlyTheJobsOfItsShardWaitForASlowJob(t *testing.T) {
	s, slow, other, shard := slowJob(t)
	jobs := numbered(120)
	s.machines[0].send(jobs...)
	done := s.workFor(3*time.Second, other)
	slow.confirm(1)
	rest := s.workFor(5*time.Second, slow, other)
	for _, job := range rest {
		if got := shardOfJob(s.machines[0], job); got != shard {
			t.Fatalf("a job of shard %d has waited for one of shard %d", got, shard)
		}
	}
	done = append(done, rest...)
	slices.Sort(done)
	s.want(done, jobs...)
	if !slow.State().Working {
		t.Errorf("after its job the slow member is %+v", slow.State())
	}
}

func TestMembersThatAreAllBusyKeepTheirShards(t *testing.T) {
	s, slow, other, _ := slowJob(t)
	s.machines[0].send(numbered(120)...)
	other.take()
	for range 100 {
		if s.wait(time.Second / 10); !slow.State().Working || !other.State().Working {
			t.Fatalf("at %v they are %+v and %+v", s.now.Sub(noon), slow.State(), other.State())
		}
	}
}

func TestAPausedMemberResumesWhenTheOtherLeaves(t *testing.T) {
	s, slow, other, _ := slowJob(t)
	s.machines[0].send(numbered(120)...)
	s.workFor(3*time.Second, other)
	if slow.State().Working {
		t.Fatal("the slow member has not paused")
	}
	if other.leave(); !slow.State().Working {
		t.Errorf("alone it is %+v", slow.State())
	}
}

func TestTheListShowsTheIDOfASlowJob(t *testing.T) {
	s, a, b := newSite(t)
	w := a.join(Options{})
	a.send("1", "2")
	jobs := w.Take(s.now, nil)
	var shown []string
	for _, step := range []func(){s.settle, func() { s.wait(slowAfter) }, func() { w.confirm(1) }, func() { s.wait(slowAfter) }} {
		step()
		shown = append(shown, List(b.values(), a.presence.Tokens())[0].Members[0].Job)
	}
	s.want(shown, "", jobs[0].ID(), "", jobs[1].ID())
}

func TestAMemberThatStandsByWorksOnlyIfNoOtherCan(t *testing.T) {
	for _, share := range []bool{false, true} {
		s, a, b := newSite(t)
		healthy := b.join(Options{Share: share})
		broken := a.join(Options{Share: share, StandBy: time.Minute})
		a.send(numbered(30)...)
		if done := s.workFor(5*time.Second, healthy); len(done) != 30 || healthy.Others() != 1 {
			t.Fatalf("the healthy member does %d of 30 jobs, beside %d others", len(done), healthy.Others())
		}
		healthy.leave()
		a.send("last")
		s.want(broken.work(), "last")
		if broken.Others() != 0 {
			t.Errorf("alone it counts %d others", broken.Others())
		}
	}
}

func TestAMemberSharesAgainAfterItsStandBy(t *testing.T) {
	s, a, b := newSite(t)
	b.join(Options{Share: true})
	w := a.join(Options{Share: true, StandBy: 5 * time.Second})
	s.wait(3 * time.Second)
	early := w.State()
	if s.wait(2 * time.Second); early != (State{Admitted: true}) || !w.State().Working {
		t.Errorf("it is %+v, and then %+v", early, w.State())
	}
}
