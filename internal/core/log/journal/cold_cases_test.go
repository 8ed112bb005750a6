package journal_test

import (
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/log/journaltest"
	"hearsay/internal/core/wire"
)

// In these cases history that is not saved yet lies in memory, between or before messages that only the files have.

func pagedPeer() *journaltest.Peer {
	return journaltest.Start(journaltest.Config{Block: 16, Tail: 256}, firstStart)
}

// publisherAt has published a message on a topic at each of some seconds after the first start.
func publisherAt(number int, seconds ...time.Duration) *journaltest.Publisher {
	p := journaltest.NewPublisher(number)
	for _, at := range seconds {
		p.Publish(journaltest.Message{Published: firstStart.Add(at * time.Second), Head: wire.Head{Topic: "a"}})
	}
	return p
}

// moveToFiles has a peer take some messages, and restarts it so that they leave memory.
func moveToFiles(peer *journaltest.Peer, p *journaltest.Publisher, seqs ...uint64) {
	peer.Wait(time.Minute)
	for _, seq := range seqs {
		peer.Receive(p, seq)
	}
	peer.Save()
	peer.Restart(peer.Now().Add(time.Second))
}

func wantTexts(t *testing.T, list []journal.Message, want ...string) {
	t.Helper()
	var got []string
	for _, m := range list {
		got = append(got, string(m.Text))
	}
	if !slices.Equal(got, want) {
		t.Fatalf("got %v, want %v", got, want)
	}
}

func TestOlderMessagesInMemoryDoNotCountAsMissed(t *testing.T) {
	peer := pagedPeer()
	p := publisherAt(0, 1, 2, 3, 10, 11)
	moveToFiles(peer, p, 1, 5)
	peer.Backfill(p, 3)
	peer.Backfill(p, 2)
	giveUp(peer.Origin(p), 4)
	peer.Settle()
	r := peer.HistorySince(true, firstStart.Add(5*time.Second))
	wantTexts(t, peer.ReadAll(&r), "p0#5")
	if r.Missed() != 1 {
		t.Errorf("%d messages are missed, want 1", r.Missed())
	}
}

func TestARunEndsInTheFilesBeforeTheNextBeginsInMemory(t *testing.T) {
	peer := pagedPeer()
	earlier := publisherAt(0, 1, 2)
	moveToFiles(peer, earlier, 2)
	peer.Backfill(earlier, 1)
	peer.Backfill(publisherAt(1, 3), 1)
	peer.Settle()
	wantTexts(t, readHistory(peer), "p0#1", "p0#2", "p1#1")
}

func TestAMessageInMemoryIsEarlyWhileTheFilesHaveOlderOnes(t *testing.T) {
	peer := pagedPeer()
	p := publisherAt(0, 1, 2, 4)
	moveToFiles(peer, p, 2, 3)
	peer.Backfill(p, 1)
	peer.Backfill(publisherAt(1, 3), 1)
	peer.Settle()
	list := readHistory(peer)
	wantTexts(t, list, "p0#1", "p1#1", "p0#2", "p0#3")
	if !list[1].Early() {
		t.Error("the position would say that all before p1#1 is read")
	}
}

func TestEarlierMessagesAreFoundBelowAHole(t *testing.T) {
	peer := pagedPeer()
	p := publisherAt(0, 1, 2, 3)
	moveToFiles(peer, p, 1, 3)
	wantTexts(t, earlierStored(peer, &journal.Message{Origin: p.ID, Seq: 4}, parseFilters("a")[0]), "p0#3", "p0#1")
}

func TestAMessageInAPageIsEarlyWhileMemoryHasOlderHistory(t *testing.T) {
	peer := journaltest.Start(journaltest.Config{Block: 16, Tail: 4096}, firstStart)
	moveToFiles(peer, publisherAt(0, 2), 1)
	old, young := publisherAt(1, 1, 5), publisherAt(2, 6)
	peer.Backfill(old, 2)
	peer.Backfill(old, 1) // in the middle of its chunk
	peer.Backfill(young, 1)
	peer.Settle()
	list := readHistory(peer)
	wantTexts(t, list, "p0#1", "p1#1", "p1#2", "p2#1")
	if !list[0].Early() {
		t.Error("the position would say that all before p0#1 is read")
	}
}
