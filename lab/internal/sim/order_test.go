package sim

import (
	"fmt"
	"testing"
	"time"

	"hearsay/internal/core/send/outbox"
)

// lostWithThePublisher destroys a publisher at one of its acknowledgements, in a blackout of all peers. It returns how many
// acknowledged messages the others lack afterwards.
func lostWithThePublisher(t *testing.T, seed uint64, copies, at int) int {
	w := New(Config{Seed: seed, Retain: week})
	hosts := startAll(w, Options{Data: true}, Options{Data: true}, Options{Data: true}, Options{})
	acknowledged := map[string]bool{}
	for i := 0; i < 2*at && hosts[0].Alive(); i++ {
		post := outbox.Post{Text: fmt.Append(nil, "sale ", i), Copies: copies}
		if i%3 == 0 {
			post.Key = string(post.Text)
		}
		receipt, err := hosts[0].publisher.send(post)
		if err != nil {
			t.Fatal(err)
		}
		hosts[0].publisher.await(receipt, func(err error) {
			if err != nil {
				t.Fatal(err)
			}
			if acknowledged[string(post.Text)] = true; len(acknowledged) == at {
				w.Blackout()
			}
		})
		w.Run(3 * time.Millisecond)
	}
	w.Run(time.Second)
	if len(acknowledged) < at {
		t.Fatalf("seed %d: %d acknowledgements, want %d", seed, len(acknowledged), at)
	}
	for _, h := range hosts[1:] {
		h.Start()
	}
	w.Run(5 * time.Second)
	for _, m := range hosts[1].SubscribeHistory().Take() {
		delete(acknowledged, string(m.Text))
	}
	if v := w.Failed(); v != nil {
		t.Fatal(v)
	}
	return len(acknowledged)
}

func TestTwoCopiesOutliveThePublishersDisk(t *testing.T) {
	lostWithOne := 0
	for seed := uint64(1); seed <= 3; seed++ {
		for at := 1; at <= 12; at++ {
			if lost := lostWithThePublisher(t, seed, 2, at); lost > 0 {
				t.Errorf("seed %d, at acknowledgement %d: %d messages are lost", seed, at, lost)
			}
			lostWithOne += lostWithThePublisher(t, seed, 1, at)
		}
	}
	if lostWithOne == 0 {
		t.Error("one copy loses nothing either, so this test proves nothing")
	}
}
