package sim

import (
	"errors"
	"testing"
	"time"
)

const week = 7 * 24 * time.Hour

// startAll adds and starts a host for each of the options, and lets them link.
func startAll(w *World, options ...Options) (hosts []*Host) {
	for _, o := range options {
		hosts = append(hosts, w.Add(o))
		hosts[len(hosts)-1].Start()
	}
	w.Run(4 * time.Second)
	return hosts
}

func publish(t *testing.T, h *Host, count int) {
	t.Helper()
	for i := range count {
		if _, err := h.Publish(Text(20, "%v %d", h.w.Now(), i)); err != nil {
			t.Fatal(err)
		}
	}
}

func subscribe(t *testing.T, h *Host, position string) *Subscription {
	t.Helper()
	s, err := h.Subscribe(position)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func wantRead(t *testing.T, s *Subscription, read int, missed, gaps uint64) {
	t.Helper()
	if v := s.host.w.Failed(); v != nil {
		t.Fatal(v)
	}
	if got := len(s.Take()); got != read || s.Missed() != missed || s.Gaps() != gaps {
		t.Errorf("%d read, %d missed, %d gaps (%s); want %d, %d and %d", got, s.Missed(), s.Gaps(), s.reader.Cause(), read, missed, gaps)
	}
}

func TestSyncFailsWhileTheDiskIsFull(t *testing.T) {
	w := New(Config{Seed: 1})
	h := startAll(w, Options{Data: true})[0]
	var results []error
	for _, change := range []func(){func() { h.FillDisk(0) }, func() { h.FreeDisk(); w.Run(3 * time.Second) }} {
		change()
		publish(t, h, 1)
		h.Sync(func(err error) { results = append(results, err) })
		w.Run(time.Second)
	}
	if len(results) != 2 || !errors.Is(results[0], errDiskFull) || results[1] != nil {
		t.Errorf("the callers are told %v", results)
	}
	w.Blackout()
	h.Start()
	if got := h.Restored().Messages; got != 2 {
		t.Errorf("%d messages are restored, want 2", got)
	}
}

func TestMessagesThatLeaveTheLogUnsavedAreNotAcknowledged(t *testing.T) {
	w := New(Config{Seed: 1, RetainBytes: 1 << 20})
	h := startAll(w, Options{Data: true})[0]
	h.FillDisk(0)
	for i := range 2000 {
		if _, err := h.Publish(Text(1000, "%d", i)); err != nil {
			t.Fatal(err)
		}
		w.Run(time.Millisecond)
	}
	h.FreeDisk()
	w.Run(5 * time.Second)
	var results []error
	for range 2 { // the first call asks about all messages, and the second about its own
		publish(t, h, 1)
		h.Sync(func(err error) { results = append(results, err) })
		w.Run(time.Second)
	}
	if len(results) != 2 || results[0] == nil || results[1] != nil {
		t.Errorf("the callers are told %v", results)
	}
	if lost := w.Ledger.Published - w.Ledger.Acknowledged; lost < 500 || lost > 1500 {
		t.Errorf("%d messages are not acknowledged, want about a log of them", lost)
	}
}

// A machine is off for longer than peers without a disk keep messages. It returns to such a peer, and the other disk a little later.
func TestAShortWindowDoesNotSpeakForOtherDisks(t *testing.T) {
	for late, want := range map[time.Duration]struct {
		read   int
		missed uint64
	}{0: {105, 0}, 15 * time.Second: {105, 0}, 2 * time.Minute: {5, 100}} {
		w := New(Config{Seed: 1, Retain: 20 * time.Second})
		hosts := startAll(w, Options{Data: true, Retain: week}, Options{Data: true, Retain: week}, Options{})
		publisher, away := hosts[0], hosts[1]
		s := subscribe(t, away, "")
		publish(t, publisher, 10)
		w.Run(2 * time.Second)
		wantRead(t, s, 10, 0, 0)
		position := s.Position()
		away.Kill()
		publish(t, publisher, 100)
		w.Run(40 * time.Second)
		publish(t, publisher, 5)
		w.Run(2 * time.Second)
		publisher.Kill()
		away.Start()
		s = subscribe(t, away, position)
		w.After(late, publisher.Start)
		w.Run(3 * time.Minute)
		wantRead(t, s, want.read, want.missed, 0)
		if kept := away.Status().Tree.Retained; kept != 115 {
			t.Errorf("with the publisher %v late, the peer keeps %d messages, want 115", late, kept)
		}
	}
}

func TestANewReaderGetsNothingThatItsMachineMissed(t *testing.T) {
	w := New(Config{Seed: 1, Retain: week})
	hosts := startAll(w, Options{Data: true}, Options{Data: true})
	publish(t, hosts[0], 10)
	w.Run(2 * time.Second)
	w.Blackout(hosts[1])
	publish(t, hosts[0], 100)
	w.Run(time.Minute)
	hosts[1].Start()
	s := subscribe(t, hosts[1], "")
	w.Run(5 * time.Second)
	publish(t, hosts[0], 1)
	w.Run(time.Second)
	wantRead(t, s, 1, 0, 0)
}

// Each short-lived sender is a publisher, and a week has more than a position names.
func TestACrowdedPositionOutlivesABlackout(t *testing.T) {
	w := New(Config{Seed: 1, Retain: week, RetainBytes: 16 << 20})
	hosts := startAll(w, Options{Data: true}, Options{Data: true})
	s := subscribe(t, hosts[1], "")
	send := func(count int) {
		for i := range count {
			hosts[0].RunSender(Sender{SendOnly: true, Wait: 10 * time.Second, Text: Text(20, "%v %d", w.Now(), i)})
			w.Run(100 * time.Millisecond)
		}
		w.Run(5 * time.Second)
	}
	split := func() { // a message comes late
		w.Partition([]int{1}, []int{2})
		publish(t, hosts[0], 1)
		w.Run(2 * time.Second)
		w.Heal()
		w.Run(10 * time.Second)
	}
	split()
	send(600)
	wantRead(t, s, 601, 0, 0)
	position := s.Position()
	s.Close()
	split()
	send(20)
	w.Blackout()
	w.Pass(w.Now()+week/2, nil)
	for _, h := range hosts {
		h.Start()
	}
	s = subscribe(t, hosts[1], position)
	w.Run(time.Minute)
	wantRead(t, s, 21, 0, 0)
}

func TestAPublishersRunsAreReadInOrder(t *testing.T) {
	for _, late := range []time.Duration{0, 5 * time.Second} { // the reader begins with its peer, or when that has all
		w := New(Config{Seed: 1, Retain: week})
		hosts := startAll(w, Options{Data: true}, Options{Data: true})
		position := subscribe(t, hosts[1], "").Position()
		publish(t, hosts[0], 10)
		w.Run(2 * time.Second)
		w.Partition([]int{1}, []int{2})
		publish(t, hosts[0], 10)
		hosts[0].Sync(func(error) { w.Blackout() })
		for range 2 {
			w.Run(time.Second)
			hosts[0].Kill()
			hosts[0].Start()
			publish(t, hosts[0], 5)
		}
		w.Run(time.Second)
		w.Heal()
		hosts[1].Start()
		w.Run(late)
		readers := []*Subscription{subscribe(t, hosts[1], position), hosts[1].SubscribeHistory()}
		w.Run(5 * time.Second)
		for _, s := range readers {
			wantRead(t, s, 30, 0, 0)
			for i := 1; i < len(s.taken); i++ {
				if s.taken[i-1].Published.Sub(s.taken[i].Published) > 300*time.Millisecond {
					t.Errorf("%v late, the reader gets %s before %s", late, s.taken[i-1].ID(), s.taken[i].ID())
				}
			}
		}
	}
}
