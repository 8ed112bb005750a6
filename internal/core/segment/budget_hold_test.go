package segment

import (
	"testing"
	"time"
)

const (
	downtime         = 8 * time.Hour
	messagesInBudget = testBudget / (1000 + Overhead)
)

// receive saves count messages of 1,000 bytes. Their dates are now, which is later than their publication by held.
func (l *smallLog) receive(origin, count int, held time.Duration) {
	for range count {
		r := l.next(smallOrigin(origin), time.Millisecond, "a")
		r.Body = make([]byte, 1000)
		r.Held = held
		r.Late = held > 0
		l.Add(AppendRecord(nil, r))
		l.step()
	}
}

// settle lets the grace period after startup pass, and the retired segments be deleted.
func (l *smallLog) settle() {
	for range 3 {
		l.now = l.now.Add(settleTime)
		l.step()
	}
}

// countOnDisk returns how many different messages of an origin the files have.
func (l *smallLog) countOnDisk(origin int) int {
	found := map[uint64]bool{}
	_, err := ReadFolder(l.files, func(_ string, r *Record) {
		if r.Origin == smallOrigin(origin) {
			found[r.Seq] = true
		}
	})
	if err != nil {
		l.t.Fatalf("%v", err)
	}
	return len(found)
}

// logAfterOutage returns a log with five messages of origin 0. A backlog of origin 1 follows, which was published before them,
// and is dated after them.
func logAfterOutage(t *testing.T, backlog int) *smallLog {
	t.Helper()
	l := newSmallLog(t)
	l.cfg.BlockBytes = 4 << 10
	l.receive(0, 5, 0)
	l.now = l.now.Add(downtime)
	l.start()
	l.receive(1, backlog, downtime+time.Minute)
	l.settle()
	return l
}

func TestAHeldBacklogDoesNotEvictNewerMessages(t *testing.T) {
	const backlog = messagesInBudget * 3 / 2
	l := logAfterOutage(t, backlog)
	for _, when := range []string{"before", "after"} {
		if newer, held := l.countOnDisk(0), l.countOnDisk(1); newer != 5 || held != backlog {
			t.Errorf("%s a restart, the folder has %d of 5 newer messages, and %d of %d held ones", when, newer, held, backlog)
		}
		l.start()
		l.settle()
	}
}

func TestLiveMessagesEvictAHeldBacklog(t *testing.T) {
	l := logAfterOutage(t, messagesInBudget*3/2)
	l.receive(2, messagesInBudget*9/8, 0)
	l.settle()
	if size := l.Status().Bytes; size > testBudget*6/5 {
		t.Errorf("the folder has %d bytes, and its limit is %d", size, testBudget)
	}
}

func TestAHeldBacklogOfAnySizeIsBounded(t *testing.T) {
	const backlog = messagesInBudget * 6
	l := logAfterOutage(t, backlog)
	if size := l.Status().Bytes; size > testBudget*5/2 {
		t.Errorf("the folder has %d bytes, and its limit is %d", size, testBudget)
	}
	if held := l.countOnDisk(1); held < messagesInBudget {
		t.Errorf("the folder has %d held messages, and room for %d", held, messagesInBudget)
	}
}
