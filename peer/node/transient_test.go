package node

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/wire"
	"hearsay/internal/nightly"
)

func (l *readerLAN) chat(n *testNode, topic string, texts ...string) {
	l.t.Helper()
	for _, text := range texts {
		_, err := n.Send(l.t.Context(), Post{Topic: topic, Transient: true, Text: []byte(text)})
		must(l.t, err)
	}
}

func TestTransientMessagesComeInOrderAndMoveNoPosition(t *testing.T) {
	withReaderLAN(t, 4, time.Minute, func(l *readerLAN) {
		a, b := l.nodes[0], l.nodes[3]
		all, filtered := l.listen(b, ListenOptions{}), l.listen(b, ListenOptions{Topics: []string{"t"}})
		events := l.listen(b, ListenOptions{NoTransient: true})
		before := all.Position()
		l.chat(a, "t", "1", "2")
		l.chat(a, "", "plain")
		l.chat(a, "$hearsay/x", "hidden")
		l.want(all, "1", "2", "plain")
		l.want(filtered, "1", "2")
		l.want(events)
		if !journal.SamePlace(before, all.Position()) {
			l.t.Error("the position has moved")
		}
		l.want(l.listen(b, ListenOptions{Position: before}))
		l.want(l.listen(b, ListenOptions{History: true}))
		if s := b.mustStatus(); s.Transient.Delivered != 4 || s.Messages.Delivered+s.Messages.Retained > 0 {
			l.t.Errorf("it counts %+v and %+v", s.Transient, s.Messages)
		}
	})
}

func TestThreeSalesOutliveAFloodOfTransientMessages(t *testing.T) {
	nightly.Long(t)
	withReaderLAN(t, 0, 0, func(l *readerLAN) {
		small := func(c *Config) {
			c.Data = l.t.TempDir()
			c.RetainBytes = MinRetainBytes
			c.TransientTopics = []string{"sensor/#"}
		}
		a, b := l.add(small), l.add(small)
		time.Sleep(5 * time.Second)
		slow := l.listen(b, ListenOptions{})
		position := slow.Position()
		l.publish(a, "1", "2", "3")
		time.Sleep(time.Minute)
		before := a.mustStatus().Disk.Syncs + b.mustStatus().Disk.Syncs
		reading := []byte(strings.Repeat("x", 1000))
		for range 10_000 {
			receipt, err := a.Send(l.t.Context(), Post{Topic: "sensor/1", Text: reading})
			must(l.t, errors.Join(err, a.SyncMessages(l.t.Context(), receipt)))
		}
		time.Sleep(time.Minute)
		if syncs := a.mustStatus().Disk.Syncs + b.mustStatus().Disk.Syncs - before; syncs > 0 {
			l.t.Errorf("they have caused %d syncs", syncs)
		}
		resumed := l.listen(b, ListenOptions{Position: position})
		l.want(resumed, "1", "2", "3")
		l.wantTold(resumed, 0, 0)
		got := uint64(len(readFor(slow))) - 3
		l.wantTold(slow, 0, 0)
		if missed := slow.TransientMissed(); missed == 0 || got+missed != 10_000 || b.mustStatus().Transient.Missed != missed {
			l.t.Errorf("a slow reader got %d, and missed %d", got, missed)
		}
	})
}

func TestTransientMessagesSurviveAShortCut(t *testing.T) {
	withReaderLAN(t, 3, time.Minute, func(l *readerLAN) {
		a, b := l.nodes[0], l.nodes[1]
		sub := l.listen(b, ListenOptions{})
		l.isolate(a)
		l.chat(a, "t", "1", "2")
		l.heal()
		l.chat(a, "t", "3")
		l.want(sub, "1", "2", "3")
	})
}

func TestAFloodOfTransientMessagesHoldsBackNoEvent(t *testing.T) {
	withReaderLAN(t, 2, time.Minute, func(l *readerLAN) {
		a := l.nodes[0]
		l.chat(a, "t", "opens the lane")
		time.Sleep(time.Second)
		l.net.partition(func(a, b netip.Addr) bool { return a != b })
		ctx, cancel := context.WithTimeout(l.t.Context(), time.Second)
		defer cancel()
		var err error
		for sent := 0; err == nil && sent < 1000; sent++ {
			_, err = a.Send(ctx, Post{Transient: true, Text: make([]byte, 60_000)})
		}
		began := time.Now()
		for range 50 {
			_, refusal := a.Publish(l.t.Context(), make([]byte, 10_000))
			must(l.t, refusal)
		}
		if s := a.mustStatus(); err == nil || s.Messages.Published != 50 || time.Since(began) > 0 || s.Faults.Limits["transient-hold"] == 0 {
			l.t.Errorf("the flood ended with %v, and %d events took %v of virtual time", err, s.Messages.Published, time.Since(began))
		}
	})
}

func TestATransientValueLeavesNoHistory(t *testing.T) {
	withReaderLAN(t, 2, time.Minute, func(l *readerLAN) {
		a, b := l.nodes[0], l.nodes[1]
		sub := l.listen(b, ListenOptions{})
		for i := range 3 {
			l.post(a, Post{Topic: "t", Keep: true, Transient: true, Text: fmt.Append(nil, i)})
		}
		l.want(sub, "0", "1", "2")
		time.Sleep(2 * time.Minute)
		l.wantValues(l.add(nil), "t=2")
		if retained := b.mustStatus().Messages.Retained; retained > 0 {
			l.t.Errorf("the log has %d messages", retained)
		}
	})
}

func TestTheTimeInAStalledLinkCountsTowardATimeToLive(t *testing.T) {
	for _, transient := range []bool{false, true} {
		withReaderLAN(t, 2, time.Minute, func(l *readerLAN) {
			a, b := l.nodes[0], l.nodes[1]
			l.chat(a, "$hearsay/x", "opens the lane")
			time.Sleep(time.Second)
			sub := l.listen(b, ListenOptions{})
			l.net.partition(func(a, b netip.Addr) bool { return a != b })
			l.post(a, Post{Topic: "t", Transient: transient, TTL: time.Second, Text: []byte("late")})
			l.post(a, Post{Topic: "t", Transient: transient, TTL: 2 * time.Second, Text: []byte("in time")})
			time.Sleep(1500 * time.Millisecond)
			l.net.partition(nil)
			got, err := sub.Next(l.t.Context())
			must(l.t, err)
			left := b.TimeLeft(&got[0])
			if len(got) != 1 || string(got[0].Text) != "in time" || left > 505*time.Millisecond || left < 450*time.Millisecond || got[0].Missed > 0 {
				l.t.Errorf("the reader gets %+v, with %v left", got, left)
			}
		})
	}
}

func TestAMessageExpiresWhileItWaitsForItsReader(t *testing.T) {
	withReaderLAN(t, 2, time.Minute, func(l *readerLAN) {
		a, b := l.nodes[0], l.nodes[1]
		sub := l.listen(b, ListenOptions{})
		for i, ttl := range []time.Duration{time.Second, 0, 3 * time.Second, time.Hour} {
			l.post(a, Post{Topic: "t", TTL: ttl, Text: fmt.Append(nil, i)})
		}
		time.Sleep(2 * time.Second)
		var got []string
		for m := range sub.All(l.t.Context()) {
			if got = append(got, string(m.Text)); len(got) == 2 {
				break
			}
			time.Sleep(2 * time.Second)
		}
		if !slices.Equal(got, []string{"1", "3"}) {
			l.t.Errorf("the reader gets %q", got)
		}
		l.want(l.listen(b, ListenOptions{Position: sub.Position()}))
		l.wantTold(sub, 0, 0)
	})
}

func TestAnExpiredValueIsDeletedEverywhere(t *testing.T) {
	withReaderLAN(t, 2, time.Minute, func(l *readerLAN) {
		a, b := l.nodes[0], l.nodes[1]
		l.setClock(b, 24*time.Hour)
		sub := l.listen(b, ListenOptions{})
		l.post(a, Post{Topic: "t", Keep: true, TTL: 3 * time.Minute, Text: []byte("offer")})
		l.want(sub, "offer")
		time.Sleep(2 * time.Minute)
		late := l.add(nil)
		l.wantValues(late, "t=offer")
		time.Sleep(time.Minute)
		l.want(sub, "")
		for _, n := range l.nodes {
			l.wantValues(n)
		}
	})
}

func TestASenderIsToldWhetherAPeerHasItsTransientMessage(t *testing.T) {
	for peers := range 2 {
		withReaderLAN(t, peers, time.Minute, func(l *readerLAN) {
			var sub *Subscription
			if peers > 0 {
				sub = l.listen(l.nodes[0], ListenOptions{})
			}
			sender := l.add(func(c *Config) { c.SendOnly = true })
			l.chat(sender, "t", "once")
			if err := sender.Close(); (err == nil) != (peers > 0) {
				l.t.Fatalf("with %d peers the error is %v", peers, err)
			}
			if peers > 0 {
				l.want(sub, "once")
			}
		})
	}
}

func TestPostsThatContradictThemselvesAreRefused(t *testing.T) {
	withReaderLAN(t, 1, time.Minute, func(l *readerLAN) {
		for _, p := range []Post{
			{Transient: true, Key: "id"}, {Topic: "t", TTL: -time.Second}, {Topic: "t", TTL: time.Microsecond},
			{Topic: "t", TTL: wire.MaxTTL + 1}, {TTL: time.Second}, {Topic: "t", Keep: true, TTL: time.Second},
		} {
			if _, err := l.nodes[0].Send(l.t.Context(), p); !errors.Is(err, ErrBadPost) {
				l.t.Errorf("%+v: %v", p, err)
			}
		}
	})
}

func TestAResumedReaderGetsNoTransientValueFromBeforeItsPosition(t *testing.T) {
	withReaderLAN(t, 2, time.Minute, func(l *readerLAN) {
		a := l.nodes[0]
		l.post(a, Post{Topic: "before", Keep: true, Transient: true, Text: []byte("before")})
		time.Sleep(5 * time.Second)
		position := l.listen(l.nodes[1], ListenOptions{}).Position()
		l.post(a, Post{Topic: "after", Keep: true, Transient: true, Text: []byte("after")})
		time.Sleep(40 * time.Second)
		l.want(l.listen(l.add(nil), ListenOptions{Position: position}), "after")
	})
}
