package journal_test

import (
	"testing"
	"time"

	"hearsay/internal/core/log/journal"
)

// A hold moves the messages of a lone peer beyond the start of a reader that began after them.
func TestAReaderDoesNotGetWhatAHoldMovesBeyondItsStart(t *testing.T) {
	for name, room := range map[string]int{"its position has marks for them": 16, "its position is crowded": 2} {
		t.Run(name, func(t *testing.T) {
			peer := pagedPeer()
			restart := func(after time.Duration) {
				peer.Save()
				peer.Restart(peer.Now().Add(after))
				peer.ShrinkLimits(room)
			}
			receive := func(number int) {
				sender := publisherAt(number, peer.Now().Sub(firstStart)/time.Second)
				peer.Origin(sender).Local = true
				peer.Receive(sender, 1)
				peer.Wait(time.Minute)
			}
			for number := range 5 {
				receive(number)
			}
			restart(time.Minute)
			peer.Wait(time.Minute)
			first := peer.Tail(true)
			position := peer.Position(&first)
			position.Stamp(peer.Now())
			peer.Wait(time.Minute)
			receive(5)
			restart(time.Hour)

			saved, err := journal.ParsePosition(journal.AsCrowded(t, position.String()))
			if err != nil {
				t.Fatal(err)
			}
			peer.Wait(time.Minute)
			resumed := peer.Resume(peer.Now(), &saved, true)
			if list := peer.ReadAll(&resumed); len(list) != 1 || list[0].Name != "p5" || !list[0].Late || resumed.Gaps() > 0 {
				t.Errorf("it has %d gaps, and reads %+v", resumed.Gaps(), list)
			}
		})
	}
}
