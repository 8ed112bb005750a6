package segment

import (
	"math"
	"testing"
	"time"
)

// damageHeader flips a byte in the header of segment i.
func (l *smallLog) damageHeader(i int) { l.files.files[l.files.names()[i]].data[20] ^= 0xff }

// runInSegments saves one unacknowledged message in each of count segments. The first of them is the open segment, if any.
func (l *smallLog) runInSegments(count int) {
	for range count {
		l.sell(1, time.Unix(0, l.Catalog().Return.Unshared))
		l.close()
	}
}

// monthlyRuns returns a log of three runs that are a month apart. They have 3, 1 and 3 segments.
func monthlyRuns(t *testing.T) *smallLog {
	l := newSmallLog(t)
	l.cfg.BlockBytes = 4 << 10
	l.start()
	l.runInSegments(3)
	l.returnAfter(month)
	l.runInSegments(1)
	l.returnAfter(month)
	l.runInSegments(3)
	if got := len(l.files.names()); got != 7 {
		t.Fatalf("the log has %d segments, want 7", got)
	}
	return l
}

func TestADamagedHeaderChangesNoDateOfAnUnacknowledgedMessage(t *testing.T) {
	for name, damaged := range map[string][]int{
		"the first segment of the first run": {0},
		"a middle segment of the first run":  {1},
		"the last segment of the first run":  {2},
		"the only segment of a run":          {3},
		"the first segment of the last run":  {4},
		"a middle segment of the last run":   {5},
		"the last segment of the last run":   {6},
		"both sides of a restart":            {2, 3},
		"all segments":                       {0, 1, 2, 3, 4, 5, 6},
	} {
		intact, l := monthlyRuns(t), monthlyRuns(t)
		for _, i := range damaged {
			l.damageHeader(i)
		}
		for restart := range 2 {
			intact.returnAfter(month)
			l.returnAfter(month)
			got, want := l.readUntil(math.MaxInt64), intact.readUntil(math.MaxInt64)
			if len(got) != 7 || len(want) != 7 {
				t.Errorf("%s, restart %d: the log has %d messages, and the intact log %d, want 7", name, restart, len(got), len(want))
				continue
			}
			for i, r := range got {
				if !r.Published.Equal(want[i].Published) || r.Held != want[i].Held {
					t.Errorf("%s, restart %d: message %d is held by %v, want %v", name, restart, r.Seq, r.Held, want[i].Held)
				}
			}
		}
	}
}

func TestADamagedHeaderInARunWithOneSegmentHoldsOnlyUnacknowledgedMessages(t *testing.T) {
	for name, damage := range map[string]func(*smallLog){
		"the header of the publishing run": func(l *smallLog) { l.damageHeader(0) },
		"the header of the next run":       func(l *smallLog) { l.damageHeader(1) },
		"all records of the next run":      func(l *smallLog) { clear(l.files.files[l.files.names()[1]].data) },
	} {
		l := newSmallLog(t)
		l.cfg.BlockBytes = 4 << 10
		l.start()
		l.sell(2, l.now)
		l.sell(3, l.now)
		l.returnAfter(month)
		l.returnAfter(month)
		damage(l)
		l.returnAfter(month)
		if got := l.readUntil(math.MaxInt64); len(got) != 3 || got[0].Seq != 3 {
			t.Errorf("%s: the log has %d messages, want messages 3 to 5", name, len(got))
		}
	}
}

func TestASegmentWithADamagedHeaderGetsTheClockCorrectionOfItsRun(t *testing.T) {
	for damaged := range 2 {
		l := newSmallLog(t)
		l.cfg.BlockBytes = 4 << 10
		l.start()
		l.runInSegments(2)
		l.FollowClock(l.now, l.now.Add(month))
		l.runInSegments(1)
		l.damageHeader(damaged)
		l.returnAfter(2 * month)
		if got := l.readUntil(math.MaxInt64); len(got) != 3 || got[0].Held != got[1].Held {
			t.Errorf("header %d is damaged: the log has %d messages, want 3 with the same hold", damaged, len(got))
		}
	}
}

// The unshared time advances by 10 seconds at the damaged header. A neighbor may have acknowledged a1, or the peer may have been
// down for that long.
func TestAMessageIsHeldIfADamagedHeaderMayHideARestart(t *testing.T) {
	l := newSmallLog(t)
	l.files.put(headerAt(0), parseLocal("a1@25", 20)...)
	l.files.put(header{}, &Record{Note: true, Published: atSecond(50), Unshared: atSecond(30)})
	l.startAt(1050)
	if got := l.restored[0].Published; !got.Equal(atSecond(1035)) {
		t.Errorf("the message is dated %v, want second 1035", got)
	}
}
