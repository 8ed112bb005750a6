package sim

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/read/group"
	"hearsay/internal/core/wire"
)

// twoStarts is a group that began at one peer, and later at another that was cut off.
type twoStarts struct {
	t            *testing.T
	w            *World
	early, late  *Host
	first, other *Member
}

func newTwoStarts(t *testing.T, first, other group.Options) *twoStarts {
	w := New(Config{Seed: 1})
	s := &twoStarts{t: t, w: w, early: w.Add(Options{}), late: w.Add(Options{})}
	w.Partition([]int{1}, []int{2})
	s.early.Start()
	s.first = s.join(s.early, first)
	s.post("a", "b")
	w.Run(5 * time.Second) // more than a position allows for
	s.late.Start()
	s.other = s.join(s.late, other)
	return s
}

func (s *twoStarts) join(h *Host, options group.Options) *Member {
	options.Name = "g"
	m, err := h.Join(options)
	if err != nil || !s.w.Run(3*time.Second) {
		s.t.Fatal(err, s.w.Failed())
	}
	return m
}

// post has the first peer publish on some topics.
func (s *twoStarts) post(topics ...string) {
	for _, topic := range topics {
		if _, err := s.early.Post(wire.Head{Topic: topic}, false, []byte("job")); err != nil {
			s.t.Fatal(err)
		}
	}
	s.w.Run(time.Second)
}

// work has a member handle all that comes in ten seconds. It returns each one's topic and number, and why the member has ended.
func (s *twoStarts) work(m *Member) (handled []string, err error) {
	confirm := 0
	for end := s.w.Now() + 10*time.Second; s.w.Now() < end && s.w.Run(100*time.Millisecond); {
		jobs, state := m.Work(confirm)
		for _, job := range jobs {
			handled = append(handled, fmt.Sprint(job.Topic, job.Seq))
		}
		confirm = len(jobs)
		err = state.Err
	}
	return handled, err
}

func TestTheEarlierStartCountsAlsoIfItIsTemporary(t *testing.T) {
	s := newTwoStarts(t, group.Options{Temporary: true}, group.Options{})
	s.w.Heal()
	s.w.Run(10 * time.Second)
	s.first.Leave()
	s.other.Leave()
	s.w.Run(5 * time.Second)
	if handled, err := s.work(s.join(s.late, group.Options{})); !slices.Equal(handled, []string{"a1", "b2"}) || err != nil {
		t.Errorf("the next member handles %v: %v", handled, err)
	}
}

func TestOtherTopicsOfTheEarlierStartSkipNothingOfTheLater(t *testing.T) {
	s := newTwoStarts(t, group.Options{Topics: []string{"a"}}, group.Options{Topics: []string{"b"}})
	s.post("b", "a")
	if _, err := s.work(s.first); err != nil {
		t.Fatal(err)
	}
	s.first.Leave()
	s.w.Heal()
	if handled, err := s.work(s.other); !slices.Contains(handled, "b4") || err != nil {
		t.Errorf("the later member handles %v: %v", handled, err)
	}
}

// A position in one of twelve shards has passed the messages of the others.
func TestAMemberEndsIfTheEarlierStartSharesOtherwise(t *testing.T) {
	s := newTwoStarts(t, group.Options{Share: true}, group.Options{})
	s.first.Leave()
	s.w.Heal()
	if _, err := s.work(s.other); !errors.Is(err, group.ErrMismatch) {
		t.Errorf("the later member ends with %v", err)
	}
}
