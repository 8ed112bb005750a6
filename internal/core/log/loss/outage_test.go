package loss

import (
	"testing"
	"time"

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

// The disk stops first, and its wall clock loses the downtime. So the mesh clock shows the time of the reader's start a second time.
func TestAReaderThatStartedAfterTheLastRecordIsToldOfTheOutage(t *testing.T) {
	for _, resumesAfter := range []time.Duration{time.Second, 10 * time.Second, time.Hour} {
		disk, diskless := newPeerWithDisk(100).after(time.Second), newPeer(200)
		meet(disk, diskless)
		before := diskless.after(20 * time.Minute).position()
		before.NextOutage = diskless.NextOutage()

		disk = disk.returnAfter(0)
		neighbor := newPeer(300)
		meet(disk, neighbor)
		neighbor.after(resumesAfter).hear(disk.wait(resumesAfter)...)
		after := neighbor.position()
		after.NextOutage = neighbor.NextOutage()

		r := disk.resume(before)
		r.awaitPlacement(t)
		r.want(t, 0, 1)
		disk.resume(after).want(t, 0, 0)
	}
}
