package bridging

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/mqtt/packet"
)

func filtersFrom(first, count int) (list []string) {
	for i := range count {
		list = append(list, fmt.Sprintf("f/%02d", first+i))
	}
	return list
}

// For five minutes the broker refuses filters and omits answers at random. Afterwards its session must have the wanted filters.
func TestTheSessionEndsWithExactlyTheWantedFilters(t *testing.T) {
	for seed := range 200 {
		rng := rand.New(rand.NewPCG(uint64(seed), 75))
		wanted := filtersFrom(rng.IntN(20), 1+rng.IntN(30))
		earlier := filtersFrom(0, rng.IntN(30))
		session := map[string]bool{}
		for _, filter := range earlier {
			session[filter] = true
		}
		s := NewSubscriptions(epoch, foreign, NewRounds(wanted), earlier)
		for second := range 480 {
			now := epoch.Add(time.Duration(second) * time.Second)
			fails := func() bool { return second < 300 && rng.IntN(3) == 0 }
			if s.Overdue(now, now) {
				s = NewSubscriptions(epoch, foreign, NewRounds(wanted), earlier)
			}
			request := s.Next(now, false)
			if request == nil || fails() {
				continue
			}
			if len(request.Filters) == 0 || len(request.Filters) > 8 || request.ID <= LastID {
				t.Fatalf("seed %d: the request is %+v", seed, request)
			}
			answer := packet.Packet{ID: request.ID}
			for _, f := range request.Filters {
				reason := packet.Reason(f.Options.QoS())
				switch {
				case request.Type == packet.Unsubscribe:
					delete(session, f.Text)
				case fails():
					reason = packet.QuotaExceeded
				default:
					session[f.Text] = true
				}
				answer.Reasons = append(answer.Reasons, reason)
			}
			s.Answer(now, &answer)
			lacks := slices.ContainsFunc(wanted, func(filter string) bool { return !session[filter] })
			if lacks && s.Answered() && s.Problem() == "" {
				t.Fatalf("seed %d: a filter is missing, and nothing says so", seed)
			}
		}
		if got := slices.Sorted(maps.Keys(session)); !slices.Equal(got, wanted) || !s.Answered() || s.Problem() != "" {
			t.Fatalf("seed %d: the session has %v, want %v; %s", seed, got, wanted, s.Problem())
		}
	}
}

func TestARefusedFilterIsSubscribedAgainAfterAMinute(t *testing.T) {
	s := NewSubscriptions(epoch, foreign, NewRounds([]string{"a", "b", "c"}), nil)
	request := s.Next(epoch, false)
	s.Answer(epoch, &packet.Packet{ID: request.ID + 1, Reasons: []packet.Reason{1, 1, 1}})
	if s.Answered() || s.Next(epoch, false) != nil {
		t.Fatal("an answer with another ID counts")
	}
	s.Answer(epoch, &packet.Packet{ID: request.ID, Reasons: []packet.Reason{0, 1}})
	s.Answer(epoch, &packet.Packet{ID: request.ID, Reasons: []packet.Reason{1, 1, 1}})
	if !strings.Contains(s.Problem(), `refuses the filter "c"`) || s.Next(epoch.Add(59*time.Second), false) != nil {
		t.Fatalf("the problem is %q", s.Problem())
	}
	request = s.Next(epoch.Add(time.Minute), false)
	if want := []packet.Filter{{Text: "c", Options: 1 | packet.RetainAsPublished}}; !slices.Equal(request.Filters, want) {
		t.Fatalf("the request is %+v", request)
	}
	s.Answer(epoch, &packet.Packet{ID: request.ID, Reasons: []packet.Reason{1}})
	if !strings.Contains(s.Problem(), `"a" only QoS 0`) || s.Next(epoch.Add(time.Hour), false) != nil {
		t.Errorf("the problem is %q", s.Problem())
	}
}

func TestOnlyAPeerGetsAllFiltersAtOnceAndMayWarnInItsAnswer(t *testing.T) {
	for far, want := range map[FarEnd]int{hearsay: 20, foreign: 8} {
		s := NewSubscriptions(epoch, far, NewRounds(filtersFrom(0, 20)), nil)
		request := s.Next(epoch, false)
		warning := packet.Properties{{ID: packet.ReasonString, Text: "see the ACL"}}
		s.Answer(epoch, &packet.Packet{ID: request.ID, Reasons: slices.Repeat([]packet.Reason{1}, want), Properties: warning})
		if len(request.Filters) != want || strings.Contains(s.Problem(), "see the ACL") != far.Hearsay {
			t.Errorf("%+v gets %d filters, and the problem is %q", far, len(request.Filters), s.Problem())
		}
	}
}

func TestEachRequestHasItsOwnDeadline(t *testing.T) {
	s := NewSubscriptions(epoch, foreign, NewRounds(filtersFrom(0, 9)), nil)
	request := s.Next(epoch, false)
	var overdue []int
	for second := 5; second <= 40; second += 5 {
		now := epoch.Add(time.Duration(second) * time.Second)
		if s.Overdue(now, now) {
			overdue = append(overdue, second)
		}
		if second == 15 || second == 35 {
			s.Answer(now, &packet.Packet{ID: request.ID, Reasons: slices.Repeat([]packet.Reason{1}, 8)})
			request = s.Next(now, false)
		}
	}
	if !slices.Equal(overdue, []int{35}) {
		t.Errorf("a request is overdue at the seconds %v", overdue)
	}
}

// answerAll answers the next request, with the same reason for each of its filters.
func answerAll(t *testing.T, s *Subscriptions, now time.Time, reason packet.Reason) {
	t.Helper()
	request := s.Next(now, false)
	if request == nil {
		t.Fatal("no request is due")
	}
	s.Answer(now, &packet.Packet{ID: request.ID, Reasons: slices.Repeat([]packet.Reason{reason}, len(request.Filters))})
}

func TestUnansweredFiltersAreNamedUntilTheLastAnswer(t *testing.T) {
	s := NewSubscriptions(epoch, foreign, NewRounds(filtersFrom(0, 9)), nil)
	for _, want := range []string{`"f/00" (the first of 9 such filters)`, `"f/08"`} {
		if got := s.Unanswered(); got != want {
			t.Errorf("unanswered are %s, want %s", got, want)
		}
		answerAll(t, s, epoch, 1)
	}
	if got := s.Unanswered(); got != "" {
		t.Errorf("after the last answer, unanswered are %s", got)
	}
}

func TestARoundSettlesOnlyAfterItsLastAnswer(t *testing.T) {
	s := NewSubscriptions(epoch, foreign, NewRounds(filtersFrom(0, 9)), nil)
	answerAll(t, s, epoch, 1)
	last := epoch.Add(10 * time.Second)
	if s.NeedsPing(last) {
		t.Fatal("the round settles while a filter is still to be subscribed")
	}
	answerAll(t, s, last, 1)
	if s.NeedsPing(last.Add(settleFor-1)) || !s.NeedsPing(last.Add(settleFor)) || s.NeedsPing(last.Add(time.Hour)) {
		t.Errorf("the round does not ask for exactly one ping, %v after its last answer", settleFor)
	}
}

func TestTheRetryOfARefusedFilterDoesNotDelayTheEndOfItsRound(t *testing.T) {
	s := NewSubscriptions(epoch, foreign, NewRounds([]string{"a"}), nil)
	answerAll(t, s, epoch, packet.QuotaExceeded)
	retried := epoch.Add(resubscribeAfter)
	answerAll(t, s, retried, 1)
	if !s.NeedsPing(retried) {
		t.Error("the round waits anew after the retry")
	}
}

func TestARoundWithAPeerEndsWithItsAnswerAndARetryBeginsNone(t *testing.T) {
	s := NewSubscriptions(epoch, hearsay, NewRounds([]string{"a"}), nil)
	answerAll(t, s, epoch, packet.QuotaExceeded)
	answerAll(t, s, epoch.Add(resubscribeAfter), 1)
	if s.NeedsPing(epoch.Add(time.Hour)) || !s.Answered() || s.Problem() != "" {
		t.Errorf("the round is not over, and the problem is %q", s.Problem())
	}
}
