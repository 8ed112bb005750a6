package node

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"hearsay/internal/nightly"
	"hearsay/internal/testkit"
)

func (l *readerLAN) keep(n *testNode, topic, text string) {
	l.t.Helper()
	l.post(n, Post{Topic: topic, Keep: true, Text: []byte(text)})
	time.Sleep(10 * time.Millisecond)
}

func (l *readerLAN) values(n *testNode) []Message {
	l.t.Helper()
	list, err := n.Values(l.t.Context())
	if err != nil {
		l.t.Fatal(err)
	}
	return list
}

func (l *readerLAN) wantValues(n *testNode, want ...string) {
	l.t.Helper()
	var got []string
	for _, m := range l.values(n) {
		got = append(got, m.Topic+"="+string(m.Text))
	}
	if !slices.Equal(got, want) {
		l.t.Fatalf("%s has the values %q, want %q", n.Name(), got, want)
	}
}

// isolate cuts a peer off from all others, until heal.
func (l *readerLAN) isolate(n *testNode) {
	l.net.partition(func(a, b netip.Addr) bool { return (a == n.host.addr) != (b == n.host.addr) })
	time.Sleep(5 * time.Second)
}

func (l *readerLAN) heal() {
	l.net.partition(nil)
	l.until(time.Minute, "one mesh", l.meshed)
	time.Sleep(2 * time.Second)
}

func TestACurrentReaderGetsTheValuesAndThenEveryChange(t *testing.T) {
	withReaderLAN(t, 2, time.Minute, func(l *readerLAN) {
		a := l.nodes[0]
		l.keep(a, "p/milk", "1")
		l.keep(a, "p/milk", "2")
		l.keep(a, "p/gone", "x")
		l.keep(a, "p/gone", "")
		l.keep(a, "other", "y")
		late := l.add(nil)
		sub := l.listen(late, ListenOptions{Topics: []string{"p/#"}, Current: true})
		l.keep(a, "p/milk", "3")
		l.post(a, Post{Topic: "p/note", Text: []byte("not kept")})
		l.keep(a, "p/milk", "4")
		l.keep(a, "p/milk", "")
		l.want(sub, "2", "3", "not kept", "4", "")
		l.wantValues(late, "other=y")
	})
}

func TestAValueOutlivesTheRetentionAndEveryPeer(t *testing.T) {
	withReaderLAN(t, 3, 10*time.Second, func(l *readerLAN) {
		first := l.nodes[0]
		headers := []Header{{Key: "unit", Value: "€"}}
		l.post(first, Post{Topic: "t", Headers: headers, Keep: true, Text: []byte("stays")})
		before := l.values(first)[0]
		for range 4 {
			l.stop(l.nodes[0])
			l.add(nil)
			time.Sleep(30 * time.Second)
		}
		after := l.values(l.add(nil))
		if len(after) != 1 || after[0].ID() != before.ID() || after[0].Name != before.Name || !slices.Equal(after[0].Headers, headers) {
			l.t.Fatalf("the value was %+v, and is %+v", before, after)
		}
		if drift := after[0].Published.Sub(before.Published).Abs(); drift > time.Second {
			l.t.Errorf("its time has moved by %v", drift)
		}
	})
}

func TestAValueIsDeliveredOnceHoweverLongItIsKept(t *testing.T) {
	nightly.Long(t)
	withReaderLAN(t, 5, 10*time.Second, func(l *readerLAN) {
		early := l.listen(l.nodes[1], ListenOptions{})
		l.keep(l.nodes[0], "t", "once")
		later := l.listen(l.nodes[2], ListenOptions{})
		later.Position()
		time.Sleep(100 * time.Second)
		l.want(early, "once")
		l.want(later)
		resumed := l.listen(l.nodes[3], ListenOptions{Position: later.Position()})
		l.want(resumed)
		l.wantTold(resumed, 0, 0)
	})
}

func TestBothSidesOfAPartitionEndOnTheWinner(t *testing.T) {
	for _, apart := range []time.Duration{0, time.Minute} { // within the retention, and far beyond it
		withReaderLAN(t, 3, 20*time.Second, func(l *readerLAN) {
			a, b := l.nodes[0], l.nodes[1]
			atA := l.listen(a, ListenOptions{Own: true})
			atB := l.listen(b, ListenOptions{Own: true})
			l.isolate(a)
			l.keep(a, "t", "loser")
			l.keep(b, "t", "winner")
			time.Sleep(apart)
			l.heal()
			for _, n := range l.nodes {
				l.wantValues(n, "t=winner")
			}
			texts := func(sub *Subscription) []string {
				return slices.DeleteFunc(readFor(sub), func(s string) bool { return s == "GAP" || strings.HasPrefix(s, "MISSED") })
			}
			if gotA, gotB := texts(atA), texts(atB); !slices.Equal(gotA, []string{"loser", "winner"}) || !slices.Equal(gotB, []string{"winner"}) {
				l.t.Errorf("after %v the readers got %q and %q", apart, gotA, gotB)
			}
		})
	}
}

func TestADeletedValueDoesNotComeBack(t *testing.T) {
	withReaderLAN(t, 3, 10*time.Second, func(l *readerLAN) {
		away, b := l.nodes[0], l.nodes[1]
		l.keep(b, "t", "old")
		l.isolate(away)
		l.keep(b, "t", "")
		time.Sleep(10 * time.Minute)
		l.wantValues(away, "t=old")
		l.heal()
		for _, n := range l.nodes {
			l.wantValues(n)
		}
	})
}

func TestAValueReplacesOneFromAClockThatIsAhead(t *testing.T) {
	withReaderLAN(t, 2, time.Minute, func(l *readerLAN) {
		if err := l.nodes[0].keepAhead(5*time.Hour, "t", []byte("early")); err != nil {
			l.t.Fatal(err)
		}
		time.Sleep(time.Second)
		l.keep(l.add(nil), "t", "late") // at once: it must wait for the table
		time.Sleep(time.Second)
		l.wantValues(l.nodes[1], "t=late")
	})
}

func TestANewcomerWithAShortRetentionGetsOldValues(t *testing.T) {
	withReaderLAN(t, 2, 24*time.Hour, func(l *readerLAN) {
		l.keep(l.nodes[0], "t", "old")
		time.Sleep(5 * time.Minute)
		l.wantValues(l.add(func(c *Config) { c.Retain = time.Minute }), "t=old")
	})
}

func TestAValueOutlivesAFloodOfOtherMessages(t *testing.T) {
	withReaderLAN(t, 0, time.Hour, func(l *readerLAN) {
		small := func(c *Config) { c.RetainBytes = MinRetainBytes }
		a := l.add(small)
		l.add(small)
		l.keep(a, "t", "stays")
		for range 500 {
			l.publish(a, strings.Repeat("x", 10_000))
		}
		began := time.Now()
		l.wantValues(l.add(small), "t=stays")
		if took := time.Since(began); took >= time.Second {
			l.t.Errorf("the newcomer waited for %v of virtual time", took)
		}
	})
}

func TestAFullTableRefusesNewValuesAndTakesChanges(t *testing.T) {
	withReaderLAN(t, 0, time.Hour, func(l *readerLAN) {
		a := l.add(func(c *Config) { c.RetainBytes = MinRetainBytes })
		big := strings.Repeat("x", 60_000)
		for i := range 4 {
			l.keep(a, fmt.Sprint(i), big)
		}
		_, err := a.Send(l.t.Context(), Post{Topic: "4", Keep: true, Text: []byte(big)})
		if !errors.Is(err, ErrTooManyValues) || !strings.Contains(err.Error(), fmt.Sprint(MinRetainBytes/4)) {
			l.t.Fatalf("the error is %v", err)
		}
		l.keep(a, "0", big)
		l.keep(a, "1", "")
		l.keep(a, "4", big)
		if got := a.mustStatus().Values; got.Count != 4 || got.Deletions != 1 || got.Refused != 1 {
			l.t.Errorf("the status is %+v", got)
		}
	})
}

func TestASendOnlyNodeSetsNoValues(t *testing.T) {
	withReaderLAN(t, 1, time.Minute, func(l *readerLAN) {
		sender := l.add(func(c *Config) { c.SendOnly = true })
		if _, err := sender.Send(l.t.Context(), Post{Topic: "t", Keep: true, Text: []byte("x")}); err == nil {
			l.t.Error("it has set a value without knowing the one before")
		}
	})
}

func TestAValueReplacesADeletionFromAClockThatIsAhead(t *testing.T) {
	withReaderLAN(t, 2, time.Minute, func(l *readerLAN) {
		if err := l.nodes[0].keepAhead(5*time.Hour, "t", nil); err != nil {
			l.t.Fatal(err)
		}
		time.Sleep(time.Second)
		l.keep(l.add(nil), "t", "late") // its empty table has the same values as the mesh's, but not the deletion
		time.Sleep(time.Second)
		l.wantValues(l.nodes[1], "t=late")
	})
}

func TestAnOldValueIsNoNewsAtANewcomer(t *testing.T) {
	withReaderLAN(t, 2, 24*time.Hour, func(l *readerLAN) {
		l.keep(l.nodes[0], "t", "old")
		time.Sleep(5 * time.Minute)
		late := l.add(func(c *Config) { c.Retain = time.Minute }) // so it gets the value by a round
		sub := l.listen(late, ListenOptions{})
		l.wantValues(late, "t=old")
		l.keep(l.nodes[0], "t", "new")
		l.want(sub, "new")
	})
}

// keepOnce has so many programs set a value each at the same time, as `peer send --once --keep` does. It returns how many
// were told "sent".
func (l *readerLAN) keepOnce(programs int) int {
	var sent atomic.Int32
	var all sync.WaitGroup
	for i := range programs {
		n, err := Start(Config{Name: "visitor", Network: l.net.host(byte(100 + i)), Seed: uint64(1e6 + i), ShortLived: true})
		if err != nil {
			l.t.Fatal(err)
		}
		all.Go(func() {
			ctx, cancel := context.WithTimeout(l.t.Context(), 10*time.Second)
			defer cancel()
			err := n.WaitForPeer(ctx)
			if err == nil {
				_, err = n.Send(ctx, Post{Topic: fmt.Sprint(i), Keep: true, Text: []byte("x")})
			}
			if errors.Join(err, n.Flush(ctx), n.Close()) == nil {
				sent.Add(1)
			}
		})
	}
	all.Wait()
	return int(sent.Load())
}

func TestShortLivedNodesDoNotTakeEachOtherForTheMesh(t *testing.T) {
	for _, peers := range []int{0, 1, 3} {
		for _, programs := range []int{1, 2, 12} {
			withReaderLAN(t, peers, time.Minute, func(l *readerLAN) {
				if sent, want := l.keepOnce(programs), programs*min(peers, 1); sent != want {
					l.t.Errorf("with %d peers, %d of %d programs were told that their value was sent", peers, sent, programs)
				}
				time.Sleep(5 * time.Second)
				for _, n := range l.nodes {
					if got := len(l.values(n)); got != programs {
						l.t.Errorf("one of %d peers has %d of %d values", peers, got, programs)
					}
				}
			})
		}
	}
}

// The table of the small peer drops some values, so its digest differs for good.
func TestATableWithoutRoomSaysSoAndRecovers(t *testing.T) {
	testkit.Slow(t)
	nightly.Long(t)
	withReaderLAN(t, 0, time.Hour, func(l *readerLAN) {
		large := l.add(func(c *Config) { c.RetainBytes = 256 << 20 })
		const count = 600
		for i := range count {
			l.keep(large, fmt.Sprint(i), strings.Repeat("x", 60_000))
		}
		small := l.add(func(c *Config) { c.ValueBytes = 16 << 20 }) // beside it they would have been refused
		time.Sleep(3 * time.Minute)
		status := small.mustStatus().Values
		if status.Dropped == 0 || status.Rounds > 3 || !l.log.has("the table of kept values is full") {
			l.t.Fatalf("the small peer has %+v", status)
		}
		if _, err := small.Values(l.t.Context()); !errors.Is(err, ErrIncomplete) {
			l.t.Fatalf("it answers with a part of the values: %v", err)
		}
		for i := range 100 {
			l.keep(large, fmt.Sprint(i), "")
		}
		time.Sleep(2 * time.Minute)
		if got := len(l.values(small)); got != count-100 {
			l.t.Errorf("it has %d values after room was made", got)
		}
	})
}
