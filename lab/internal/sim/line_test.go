package sim

import (
	"testing"
	"time"
)

func TestAllLinksShareANarrowLine(t *testing.T) {
	w := New(Config{Seed: 1, RetainBytes: 16 << 20})
	w.NoteArrivals()
	slow := w.Add(Options{})
	senders := []*Host{w.Add(Options{}), w.Add(Options{})}
	for _, h := range w.hosts {
		h.Start()
	}
	w.Run(3 * time.Second)
	const rate = 64 << 10
	slow.Narrow(rate)
	for i := range 200 {
		if _, err := senders[i%2].Publish(Text(4<<10, "%d", i)); err != nil {
			t.Fatal(err)
		}
	}
	w.Run(2 * time.Second)
	if got := slow.Traffic().Bytes; got > 2*rate || got < 2*rate*8/10 {
		t.Errorf("in 2 s, %v have crossed a line of 64 KiB/s", got)
	}
	slow.Narrow(0)
	if !w.Demand(5*time.Second, time.Second, nil, w.Undelivered) {
		t.Error(w.Failed())
	}
}
