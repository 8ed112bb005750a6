package node

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/internal/testkit"
)

// visit starts a node on a host, publishes one message and closes the node, as a short-lived program does.
func (l *lan) visit(host byte, number int, sendOnly bool) error {
	cfg := Config{Name: "visitor", Network: l.net.host(host), Seed: uint64(1e6 + number), SendOnly: sendOnly}
	n, err := Start(cfg)
	if err != nil {
		return err
	}
	_, err = n.Publish(context.Background(), fmt.Append(nil, number))
	return errors.Join(err, n.Close())
}

// visits has so many programs visit, some at a time, and returns how many were told "sent".
func (l *lan) visits(total, atOnce int, sendOnly bool) (sent int) {
	var mu sync.Mutex
	var all sync.WaitGroup
	for lane := range atOnce {
		all.Go(func() {
			for number := lane; number < total; number += atOnce {
				if l.visit(byte(100+lane), number, sendOnly) == nil {
					mu.Lock()
					sent++
					mu.Unlock()
				}
			}
		})
	}
	all.Wait()
	return sent
}

func TestShortLivedSendersReachRunningPeers(t *testing.T) {
	testkit.Slow(t)
	if testing.Short() {
		t.Skip("it takes too long for -short")
	}
	const total = 120
	for _, sendOnly := range []bool{false, true} {
		for _, atOnce := range []int{1, 2, 4, 12} {
			t.Run(fmt.Sprintf("send-only=%v/at-once=%d", sendOnly, atOnce), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					l := newLAN(t, 1, 2, nil)
					time.Sleep(3 * time.Second)
					if sent := l.visits(total, atOnce, sendOnly); sent != total {
						t.Errorf("%d of %d were told that their message was sent", sent, total)
					}
					time.Sleep(time.Second)
					for _, n := range l.nodes {
						if got := n.mustStatus().Messages.Delivered; got != total {
							t.Errorf("%s has %d of %d", n.Name(), got, total)
						}
					}
					l.close()
				})
			})
		}
	}
}

func TestShortLivedSendersAloneAreNotToldSent(t *testing.T) {
	for _, sendOnly := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			l := newLAN(t, 1, 0, nil)
			if sent := l.visits(12, 4, sendOnly); sent != 0 {
				t.Errorf("send-only %v: %d were told that their message was sent, with no peer running", sendOnly, sent)
			}
		})
	}
}

func TestSendOnlyTakesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLAN(t, 1, 3, nil)
		l.until(10*time.Second, "one mesh", l.meshed)
		l.say(l.nodes[0], 0)
		time.Sleep(3 * time.Second)
		peers := l.nodes
		sender := l.start(4, 1, func(_ int, c *Config) { c.SendOnly = true })
		l.say(sender, 0)
		if err := sender.Flush(t.Context()); err != nil {
			t.Fatal(err)
		}
		l.say(peers[1], 0)
		time.Sleep(time.Minute)
		s := sender.mustStatus()
		if m := s.Messages; m.Retained != 1 || m.Delivered+m.History+m.Duplicates != 0 || len(s.Links) != 1 {
			t.Errorf("it should have one link and its own message alone: %d links, %+v", len(s.Links), m)
		}
		for _, p := range peers {
			if s := p.mustStatus(); len(s.Links) != 2 || len(s.Known) != 2 || s.Messages.Retained != 3 {
				t.Errorf("%s should have all three messages, and not know the sender: %+v", s.Name, s)
			}
		}
		l.close()
	})
}

func TestSendOnlyMovesOnWhenItsPeerEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLAN(t, 1, 3, nil)
		time.Sleep(3 * time.Second)
		sender := l.start(4, 1, func(_ int, c *Config) { c.SendOnly = true })
		for i := range 300 {
			l.say(sender, i)
			time.Sleep(10 * time.Millisecond)
			if i != 100 {
				continue
			}
			served := sender.mustStatus().Links[0].Name
			for _, n := range l.nodes {
				if n.Name() == served {
					l.kill(n)
					break
				}
			}
		}
		if err := sender.Close(); err != nil {
			t.Error(err)
		}
		time.Sleep(time.Second)
		l.nodes = l.nodes[:2]
		l.collect()
		for _, n := range l.nodes {
			l.wantFrom(n, sender.Name(), 300)
		}
		l.close()
	})
}

func TestFlushWaitsForALongRunningPeer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLAN(t, 1, 1, nil)
		first := l.nodes[0]
		l.say(first, 0)
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		if err := first.Flush(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("alone, Flush returns %v", err)
		}
		second := l.start(2, 1, nil)
		began := time.Now()
		if err := first.Flush(t.Context()); err != nil || time.Since(began) < time.Second {
			t.Errorf("Flush returns %v when the other peer has run for %v", err, time.Since(began))
		}
		if got := second.mustStatus().Messages.Retained; got != 1 {
			t.Errorf("the other peer has %d messages", got)
		}
		l.close()
	})
}

func TestPublishCopiesItsText(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLAN(t, 1, 2, nil)
		l.until(10*time.Second, "one mesh", l.meshed)
		const total = 20000
		var buffer []byte
		for i := range total {
			buffer = fmt.Append(buffer[:0], i)
			if _, err := l.nodes[0].Publish(t.Context(), buffer); err != nil {
				t.Fatal(err)
			}
		}
		next := 0
		for m := range l.nodes[1].sub.All(t.Context()) {
			if string(m.Text) != fmt.Sprint(next) {
				t.Fatalf("message %d is %q", next, m.Text)
			}
			next++
			if next == total {
				break
			}
		}
		l.close()
	})
}
