package armed

import (
	"strings"
	"testing"
)

func TestAScheduleCountsOnce(t *testing.T) {
	var one, other, sum Tally
	for _, armed := range []bool{false, true, true, false} {
		if one.Note("alarm", armed) != armed {
			t.Errorf("Note does not return %v", armed)
		}
	}
	other.Note("alarm", false)
	sum.Add(one)
	sum.Add(other)
	if got := sum["alarm"]; got != (Count{Subject: 2, Armed: 1}) || got.Percent() != 50 {
		t.Errorf("the sum is %+v", got)
	}
}

func TestARuleBelowItsFloorIsNamed(t *testing.T) {
	tally := Tally{}
	for rule, floor := range floors {
		tally[rule] = Count{Subject: 100, Armed: floor}
	}
	if below := tally.BelowFloor(); len(below) > 0 {
		t.Errorf("at the floors: %q", below)
	}
	for _, c := range []Count{{Subject: 100, Armed: floors["alarm"] - 1}, {}} {
		tally["alarm"] = c
		if below := tally.BelowFloor(); len(below) != 1 || !strings.HasPrefix(below[0], "alarm ") {
			t.Errorf("with %+v: %q", c, below)
		}
	}
}
