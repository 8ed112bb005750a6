package consumer

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

func TestTheStandByDoublesUntilASuccess(t *testing.T) {
	var h handovers
	var got []time.Duration
	for i := range 8 {
		if i == 7 {
			h.noteSuccess()
		}
		h.add("m", 1)
		got = append(got, h.standBy/time.Second)
	}
	if want := []time.Duration{2, 4, 8, 16, 32, 60, 60, 2}; !slices.Equal(got, want) {
		t.Errorf("the seconds are %d, want %d", got, want)
	}
}

func TestOnlyAMemberThatHasWorkedWellRetriesOnceItself(t *testing.T) {
	var h handovers
	if h.isDue(1, 0) || h.isDue(1, 3) || !h.isDue(1, 2) || !h.isDue(2, 0) {
		t.Error("a first failure must be retried in place, unless only one attempt is left")
	}
	if h.add("m", 2); !h.isDue(1, 0) {
		t.Error("a member that has had no success since its last handover retries in place")
	}
}

func TestAnAttemptIsARepeatUnlessAnotherMemberHasTried(t *testing.T) {
	var h handovers
	for i := range maxHandedOver + 1 {
		h.add(fmt.Sprint(i), 2)
	}
	if !h.isRepeat("1", 3) || h.isRepeat("1", 4) || h.isRepeat("0", 3) || len(h.recent) != maxHandedOver {
		t.Errorf("it remembers %v", h.recent)
	}
}

func TestTheRetryPauseFollowsTheAttemptsOfAllMembers(t *testing.T) {
	for attempt, want := range map[int]time.Duration{0: retryFirst, 1: retryFirst, 3: time.Second, 1 << 30: retryLongest} {
		if got := retryPause(attempt); got != want {
			t.Errorf("after attempt %d the pause is %v, want %v", attempt, got, want)
		}
	}
}
