package node

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/peer/internal/doctor"
)

// namedClocks is how many wrong clocks a warning names. It counts the others.
const namedClocks = 4

// whoAnswer is the text of an answer to whoTopic.
type whoAnswer struct {
	Member
	// ClockMS is the time of the peer's wall clock, in Unix milliseconds. It is nil for a peer of a release before 0.7.0.
	ClockMS *int64 `json:"clock_ms,omitempty"`
}

// memberClock is how far the wall clock of a member is ahead of this peer's.
type memberClock struct {
	name  string
	ahead time.Duration
}

// clock compares the answer's clock with this peer's, which showed asked when the question was sent. The answer was written at some
// time before it arrived, so a delay alone gives no offset.
func (a *whoAnswer) clock(asked time.Time, arrivedAfter time.Duration) memberClock {
	ahead := time.UnixMilli(*a.ClockMS).Sub(asked)
	return memberClock{name: a.Name, ahead: ahead - min(max(ahead, 0), arrivedAfter)}
}

// warnOfClocks names the clocks that are far from the median. The first of the list is this peer's, which wins a tie of two.
func (l *MemberList) warnOfClocks(clocks []memberClock) {
	own := clocks[0]
	slices.SortFunc(clocks, func(a, b memberClock) int {
		return cmp.Or(cmp.Compare(a.ahead, b.ahead), strings.Compare(a.name, b.name))
	})
	median := clocks[len(clocks)/2]
	if len(clocks) == 2 {
		median = own
	}
	var wrong []string
	for _, c := range clocks {
		switch offset := (c.ahead - median.ahead).Round(time.Second); {
		case offset >= doctor.ClockProblem:
			wrong = append(wrong, fmt.Sprintf("%s is %v ahead", c.name, offset))
		case offset <= -doctor.ClockProblem:
			wrong = append(wrong, fmt.Sprintf("%s is %v behind", c.name, offset.Abs()))
		}
	}
	if len(wrong) == 0 {
		return
	}
	if more := len(wrong) - namedClocks; more > 0 {
		wrong = append(wrong[:namedClocks], fmt.Sprintf("and %d more", more))
	}
	reference := "the others"
	if len(clocks) == 2 {
		reference = own.name
	}
	l.Warnings = append(l.Warnings, Warning{
		Cause:  string(doctor.ClockOffset),
		Text:   fmt.Sprintf("the clocks differ, so an older value can overwrite a newer one: compared with %s, %s", reference, strings.Join(wrong, ", ")),
		Remedy: "correct the clock, and run NTP on all machines",
	})
}
