package journal_test

import (
	"fmt"
	"testing"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/log/journaltest"
	"hearsay/internal/core/wire"
)

// A restart moves the dates of messages that no neighbor has by the downtime, so those dates say
// little about the time that a reader asks for.
func TestAReadByTimeAfterAnOutageGetsItsMessagesAndReadsNoEarlierOnes(t *testing.T) {
	const count, first = 6000, 5000
	at := func(seq int) time.Time { return firstStart.Add(time.Duration(seq) * time.Second) }
	for _, outage := range []time.Duration{time.Second, 10 * time.Minute, 8 * time.Hour} {
		peer := journaltest.Start(journaltest.Config{Block: 1024, Tail: 256}, firstStart)
		p := journaltest.NewPublisher(0)
		peer.Origin(p).Local = true
		for seq := 1; seq <= count; seq++ {
			peer.Wait(time.Second)
			peer.Receive(p, p.Publish(journaltest.Message{Published: at(seq), Head: wire.Head{Topic: fmt.Sprint("t/", seq%2)}}))
			if seq%100 == 0 {
				peer.Save()
			}
		}
		peer.Restart(peer.Now().Add(outage))
		peer.Wait(time.Second)
		for _, c := range []struct {
			last    int // 0 means that the read has no end
			filters []string
		}{{0, nil}, {first + 10, nil}, {0, []string{"t/0"}}, {first + 10, []string{"t/0"}}} {
			t.Run(fmt.Sprint(outage, c), func(t *testing.T) {
				r := peer.HistorySince(true, at(first))
				peer.Select(&r, parseFilters(c.filters...), false)
				last := count
				if c.last > 0 {
					last = c.last
					peer.Until(&r, at(last))
				}
				var want []string
				for seq := first; seq <= last; seq += 1 + len(c.filters) {
					want = append(want, p.Message(uint64(seq)).Text)
				}
				var got []journal.Message
				pages := 0
				for got = peer.Read(&r, got, 1); len(got) == 0 && peer.Fetch(); got = peer.Read(&r, got, 1) {
					pages++
				}
				wantTexts(t, append(got, peer.ReadAll(&r)...), want...)
				if pages > 1 || r.Missed() > 0 || r.Gaps() > 0 {
					t.Errorf("the first message takes %d pages, with %d missed messages and %d gaps", pages, r.Missed(), r.Gaps())
				}
			})
		}
	}
}
