package node

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// flood starts senders that publish without a pause, behind a line of 2 Mbit/s. It returns once
// they are throttled, with their node and the number of messages that each has sent.
func flood(t *testing.T, senders int) (*testNode, []atomic.Int64) {
	var line thinNetwork
	small := func(_ int, c *Config) { c.RetainBytes = 4 * MinRetainBytes }
	l := newLAN(t, 1, 1, small)
	l.start(2, 1, func(_ int, c *Config) {
		line.Network = c.Network
		c.Network = &line
	})
	l.until(time.Minute, "a link", l.meshed)
	time.Sleep(2 * time.Second)
	line.narrow.Store(true)
	publisher := l.nodes[0]
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	t.Cleanup(func() {
		stop()
		running.Wait()
		line.narrow.Store(false)
	})
	sent := make([]atomic.Int64, senders)
	for i := range sent {
		running.Go(func() {
			post := Post{Topic: fmt.Sprint("log/", i), Text: make([]byte, 500)}
			for ctx.Err() == nil {
				var err error
				if i%2 == 0 {
					_, err = publisher.Send(ctx, post)
				} else {
					_, err = publisher.Publish(ctx, post.Text)
				}
				if err == nil {
					sent[i].Add(1)
				}
			}
		})
	}
	time.Sleep(time.Second)
	return publisher, sent
}

func TestThrottledSendersTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, sent := flood(t, 10)
		for i := range sent {
			sent[i].Store(0)
		}
		time.Sleep(3 * time.Second)
		counts := make([]int64, len(sent))
		for i := range sent {
			counts[i] = sent[i].Load()
		}
		// A sender that the scheduler has paused misses turns, so the shares are not exactly equal.
		if least := slices.Min(counts); least == 0 || slices.Max(counts) > 4*least {
			t.Errorf("in three seconds, the senders have sent %v messages", counts)
		}
	})
}

func TestAValueGetsItsTurnBesideThrottledSenders(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		publisher, _ := flood(t, 3)
		for i := range 3 {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			_, err := publisher.Send(ctx, Post{Topic: "price", Text: fmt.Append(nil, i), Keep: true})
			cancel()
			if err != nil {
				t.Fatalf("value %d: %v", i, err)
			}
		}
	})
}

func TestASenderThatGivesUpPassesItsTurnOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		publisher, sent := flood(t, 1)
		var impatient sync.WaitGroup
		for i := range 200 {
			impatient.Go(func() {
				ctx, cancel := context.WithTimeout(t.Context(), time.Duration(i)*5*time.Millisecond)
				defer cancel()
				for ctx.Err() == nil {
					_, _ = publisher.Send(ctx, Post{Topic: "t", Text: make([]byte, 500), Keep: i%50 == 0})
				}
			})
		}
		impatient.Wait()
		before := sent[0].Load()
		time.Sleep(time.Second)
		if sent[0].Load() == before {
			t.Error("the remaining sender is stuck")
		}
	})
}
