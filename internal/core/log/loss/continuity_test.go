package loss

import (
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/log/timing"
	"hearsay/internal/core/wire"
)

func newPeerWithDisk(id uint64) *peer {
	p := newPeer(id)
	p.Restore(p, Saved{Newest: timing.LongAgo})
	return p
}

// meet links two peers, and lets them exchange their evidence and their first news.
func meet(a, b *peer) {
	a.Linked(b.Saves())
	b.Linked(a.Saves())
	fromA, fromB := a.Notes(a), b.Notes(b)
	for range 3 {
		a.hear(fromB...)
		b.hear(fromA...)
		fromA, fromB = a.wait(newsDelay), b.wait(newsDelay)
	}
}

// mixedMesh returns a peer with a disk and its neighbor without one, which have run for a minute.
func mixedMesh() (disk, diskless *peer) {
	disk, diskless = newPeerWithDisk(100), newPeer(200)
	meet(disk, diskless)
	return disk.after(time.Minute), diskless.after(time.Minute)
}

func (p *peer) after(d time.Duration) *peer {
	p.wait(d)
	return p
}

// olderNotes returns the peer's evidence as a release without nonces sends it.
func (p *peer) olderNotes() []wire.Note {
	notes := slices.DeleteFunc(p.Notes(p), func(n wire.Note) bool { return n.Kind == NoteNonce })
	for i := range notes {
		if notes[i].Kind == wire.NoteCovers {
			notes[i].Subject = 0
		}
	}
	return notes
}

func (p *peer) wantOutages(t *testing.T, want uint64) {
	t.Helper()
	if p.wait(evidenceFor); p.outages() != want {
		t.Errorf("the peer declares %d outages, want %d", p.outages(), want)
	}
}

// The wall clock has lost the downtime, so every neighbor seems to be older than the stop.
func TestAPeerFromTheDowntimeHidesNoOutageFromAClockThatIsBehind(t *testing.T) {
	for name, start := range map[string]func() *peer{
		"without a disk":                          func() *peer { return newPeer(300) },
		"with a new disk":                         func() *peer { return newPeerWithDisk(300) },
		"with a disk that knows the mesh's clock": func() *peer { return newPeerWithDisk(100).returnAfter(0) },
		"with a nonce of its own": func() *peer {
			p := newPeerWithDisk(300)
			meet(p, newPeer(400))
			return p
		},
	} {
		t.Run(name, func(t *testing.T) {
			disk, _ := mixedMesh()
			other := start().after(10 * time.Second)
			disk = disk.returnAfter(0)
			meet(disk, other)

			// A second stop before the decision changes nothing, although the other peer runs through that one.
			again := disk.returnAfter(0)
			meet(again, other)
			disk.wantOutages(t, 1)
			again.wantOutages(t, 1)
		})
	}
}

func TestANonceOutlivesThePeersThatFirstHadIt(t *testing.T) {
	disk, last := mixedMesh()
	for id := range uint64(3 * maxNonces) {
		next := newPeerWithDisk(id + 1)
		if id%2 == 0 {
			next = newPeer(id + 1)
		}
		meet(next, last)
		last = next.after(time.Second)
	}
	disk = disk.returnAfter(0)
	meet(disk, last)
	disk.wantOutages(t, 0)
}

func TestANeighborOfAnOlderReleaseIsJudgedByItsClock(t *testing.T) {
	t.Run("it kept running", func(t *testing.T) {
		disk, older := mixedMesh()
		relay := newPeer(300)
		relay.hear(older.olderNotes()...)
		disk = disk.returnAfter(0)
		disk.hear(newPeer(400).after(time.Second).olderNotes()...)
		meet(disk, relay)
		disk.wantOutages(t, 0)
	})
	t.Run("it started during the downtime, and later adopts the mesh's clock", func(t *testing.T) {
		disk, _ := mixedMesh()
		older := newPeer(300).after(10 * time.Second)
		disk = disk.returnAfter(0)
		disk.hear(older.olderNotes()...)
		older.hear(disk.Notes(disk)...)
		disk.hear(older.olderNotes()...)
		disk.wantOutages(t, 1)
	})
}

func TestOnlyAMeshWithAndWithoutDisksHasNonces(t *testing.T) {
	for _, start := range []func(uint64) *peer{newPeer, newPeerWithDisk} {
		p := start(1)
		if meet(p, start(2)); len(p.continuity.live) > 0 {
			t.Errorf("two peers (disks: %t) have the nonces %v", p.Saves(), p.continuity.live)
		}
	}
}

func TestAPeerKeepsAndForwardsOnlyTheLowestNonces(t *testing.T) {
	p := newPeer(1)
	for _, nonce := range []uint64{9, 2, 3, 4, 5, 6, 7, 8, 8, 10, 1} {
		p.hear(wire.Note{Kind: NoteNonce, Subject: nonce})
	}
	if got := p.continuity.live; !slices.Equal(got, nonces{1, 2, 3, 4, 5, 6, 7, 8}) {
		t.Errorf("the peer keeps %v", got)
	}
	if sent, dropped := len(p.wait(newsDelay)), p.Overflows()[limitNonces]; sent != 9 || dropped != 2 {
		t.Errorf("the peer forwards %d nonces and drops %d, want 9 and 2", sent, dropped)
	}
}
