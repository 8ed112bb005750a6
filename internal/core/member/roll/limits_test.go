package roll

import (
	"fmt"
	"testing"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/log/journaltest"
	"hearsay/internal/core/wire"
)

func newRoster() (*Roster, *journaltest.Peer) {
	log := journaltest.Start(journaltest.Config{}, start)
	return New(Config{}, Peer{Name: "self", Retain: time.Hour, Log: log.Log}, start), log
}

func wantCount(t *testing.T, r *Roster, limit string, want uint64) {
	t.Helper()
	if got := r.Limits()[limit]; got != want {
		t.Errorf("%s was reached %d times, want %d", limit, got, want)
	}
}

func TestVanishedNeighborsBeyondTheLimitAreCounted(t *testing.T) {
	r, _ := newRoster()
	for i := range maxVanished + 2 {
		r.LinkUp(start, wire.Conn(i), Neighbor{ID: wire.ID(fmt.Sprint(i)), Name: fmt.Sprint("old-", i)})
		r.LinkDown(start, wire.Conn(i), true)
	}
	wantCount(t, r, "roster-vanished", 2)
}

func TestAnswersThatLeaveMarksOutAreCounted(t *testing.T) {
	r, log := newRoster()
	for i := range maxMarks + 1 {
		wantCount(t, r, "roster-marks", 0)
		p := journaltest.NewPublisher(i)
		log.Receive(p, p.Publish(journaltest.Message{Published: start}))
		r.newestMarks(start)
	}
	wantCount(t, r, "roster-marks", 1)
}

func TestTheOldestStoppedMachinesAreLeftOutAndCounted(t *testing.T) {
	r, log := newRoster()
	for i := range maxStopped + 1 {
		name := fmt.Sprintf("m%03d", i)
		at := log.Instant(start) + time.Duration(i)*time.Second
		log.ValueTable().Offer(at, &values.Arrival{Head: &wire.Head{Topic: Topic(name), Version: 1}, Seq: 1, Name: name, Published: at})
	}
	if list := r.Stopped(start.Add(10*time.Minute), nil); len(list) != maxStopped || list[0].Name != "m001" {
		t.Errorf("the list is %v", list)
	}
	wantCount(t, r, "roster-stopped", 1)
}
