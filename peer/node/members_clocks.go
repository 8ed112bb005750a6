package node

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/internal/core/doctor"
)

// namedClocks is the maximum number of peers that the warning about wrong clocks lists. The rest are only counted.
const namedClocks = 4

// whoAnswer is the JSON payload of an answer to a Members request.
type whoAnswer struct {
	Member
	// ClockMS is the time of the peer's wall clock, in Unix milliseconds. It is nil if the peer has not reported it.
	ClockMS *int64 `json:"clock_ms,omitempty"`
}

// memberClock is how far the wall clock of a member is ahead of this peer's.
type memberClock struct {
	name  string
	ahead time.Duration
}

// clock estimates how far the member's wall clock is ahead of ours.
// asked is our wall time when we sent the request, and arrivedAfter is the round-trip time.
// The member read its clock at some time during that round trip.
// So a reading within it gives an offset of zero, and any other reading gives its distance from the nearer end.
func (a *whoAnswer) clock(asked time.Time, arrivedAfter time.Duration) memberClock {
	ahead := time.UnixMilli(*a.ClockMS).Sub(asked)
	return memberClock{name: a.Name, ahead: ahead - min(max(ahead, 0), arrivedAfter)}
}

// warnOfClocks adds a warning that lists the clocks that are far from the median. clocks[0] must be this peer's clock, which is
// the reference if there are only two clocks.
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
