package loss

import (
	"testing"
	"time"

	"hearsay/internal/core/log/timing"
	"hearsay/internal/core/wire"
)

// returnAmongDiskless returns a peer that had a neighbor without a disk, and restarts after the given estimate of its downtime.
// newest is the date of its newest saved message.
func returnAmongDiskless(downtime, newest time.Duration) *peer {
	p := newPeer(1)
	p.Restore(p, Saved{
		Record: wire.AppendNote(nil, wire.Note{Kind: wire.NoteDiskless}), HasRecord: true, Written: testStart.Add(-downtime),
		Newest: newest, Returns: true, Outage: downtime, Guessed: -downtime, Stopped: -downtime,
	})
	return p
}

// The newest message was unacknowledged, so the restart has moved its date to the end of the downtime.
func TestAPeerThatStartedDuringTheDowntimeDoesNotRuleOutAnOutage(t *testing.T) {
	for uptime, want := range map[time.Duration]uint64{time.Hour - time.Second: 1, time.Hour + time.Second: 0} {
		p := returnAmongDiskless(time.Hour, -time.Millisecond)
		p.hear(wire.Note{Kind: wire.NoteCovers, Age: uptime})
		if p.wait(evidenceFor); p.outages() != want {
			t.Errorf("beside a peer that has run for %v it declares %d outages, want %d", uptime, p.outages(), want)
		}
	}
}

// The wall clock has lost the downtime, so every neighbor seems to be older than the stop.
func TestOnlyAPeerThatHasMetADiskBeforeRulesOutAnOutage(t *testing.T) {
	const uptime = time.Minute
	for name, c := range map[string]struct {
		subject uint64
		want    uint64
	}{
		"it has met no disk":              {disksNever, 1},
		"it has only met this run's disk": {disksAfter + inMillis(uptime), 1},
		"it met a disk a second ago":      {disksAfter + inMillis(uptime-time.Second), 0},
		"its release does not tell":       {disksUntold, 0},
	} {
		p := returnAmongDiskless(0, -time.Second)
		p.hear(wire.Note{Kind: wire.NoteCovers, Subject: c.subject, Age: uptime})
		if p.wait(evidenceFor); p.outages() != c.want {
			t.Errorf("%s: the peer declares %d outages, want %d", name, p.outages(), c.want)
		}
	}
}

func TestTheStartOfTheFirstDiskIsPassedOnByPeersWithoutOne(t *testing.T) {
	relay := newPeer(2)
	relay.wait(time.Minute)
	returning := returnAmongDiskless(0, -time.Second)
	returning.hear(relay.Notes(relay)...)
	if !returning.mayDeclareOutage() {
		t.Fatal("a peer that has met no disk rules out an outage")
	}

	disk := newPeer(3)
	disk.Restore(disk, Saved{Newest: timing.LongAgo})
	disk.wait(10 * time.Second)
	relay.hear(disk.Notes(disk)...)
	returning.hear(relay.wait(newsDelay)...)
	if got := returning.coverage.withDisks; got != -10*time.Second-newsDelay || returning.mayDeclareOutage() {
		t.Errorf("the first disk is dated %v, and an outage is still possible: %t", got, returning.mayDeclareOutage())
	}
}
